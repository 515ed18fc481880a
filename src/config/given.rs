//! Unparsed values with their sources. Files, variables and flags are all converted to this form.

use super::error::{ConfigError, ValueSource};

/// A value as text.
#[derive(Clone, Debug)]
pub struct GivenText {
    /// The text.
    pub text: String,
    /// The place of the value.
    pub place: ValueSource,
    /// The line of the file with a mark below the value.
    pub snippet: String,
}

/// The value of a key: one text, or any number of texts if the key takes a list.
#[derive(Clone, Debug)]
pub struct GivenValue {
    /// The key's name.
    pub key: &'static str,
    /// The place where the value begins.
    pub place: ValueSource,
    /// The texts.
    pub texts: Vec<GivenText>,
}

impl GivenValue {
    /// Parses the value of a key that takes one text.
    pub fn one<T>(&self, parse: impl Fn(&str) -> Result<T, String>) -> Result<T, ConfigError> {
        let text = self.texts.first().expect("a key without a list has one text");
        self.parse(text, &parse)
    }

    /// Parses the value of a key that takes a list.
    pub fn each<T>(&self, parse: impl Fn(&str) -> Result<T, String>) -> Result<Vec<T>, ConfigError> {
        self.texts.iter().map(|text| self.parse(text, &parse)).collect()
    }

    /// Parses a list of names with their values. Each name, which errors call `noun`, may stand once.
    pub fn pairs<N: PartialEq, V>(
        &self,
        noun: &str,
        parse: impl Fn(&str) -> Result<(N, V), String>,
    ) -> Result<Vec<(N, V)>, ConfigError> {
        let pairs = self.each(parse)?;
        for (at, (name, _)) in pairs.iter().enumerate() {
            if let Some(first) = pairs[..at].iter().position(|(earlier, _)| earlier == name) {
                let [first, second] = [first, at].map(|at| &self.texts[at].text);
                return Err(
                    self.invalid(format!("`{first}` and `{second}` have the same {noun}; keep one of them"))
                );
            }
        }
        Ok(pairs)
    }

    /// Whether both have the same texts.
    pub fn says_the_same(&self, other: &GivenValue) -> bool {
        self.texts.iter().map(|it| &it.text).eq(other.texts.iter().map(|it| &it.text))
    }

    /// Creates the error for a list that is invalid although each of its items is valid.
    pub fn invalid(&self, reason: String) -> ConfigError {
        let snippet = self.texts.first().map_or(String::new(), |text| text.snippet.clone());
        ConfigError::Value { place: self.place.clone(), key: self.key, reason, snippet }
    }

    fn parse<T>(
        &self,
        text: &GivenText,
        parse: &impl Fn(&str) -> Result<T, String>,
    ) -> Result<T, ConfigError> {
        parse(&text.text).map_err(|reason| ConfigError::Value {
            place: text.place.clone(),
            key: self.key,
            reason,
            snippet: text.snippet.clone(),
        })
    }
}
