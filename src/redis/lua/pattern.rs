//! The patterns of Lua 5.1 (section 5.4.1 of its manual), with a matcher that counts its steps. Lua's own matcher can
//! run for hours without a chance to stop it.

use std::ops::Range;

use mlua::Error;

use super::budget::ScriptBudget;

const CAPTURES_MAX: usize = 32;
/// Maximum number of captures and repetitions that are open at once. Each takes a frame of the stack.
const NESTING_MAX: usize = 200;

#[derive(Clone, Debug)]
pub(super) enum PatternCapture {
    Open(usize),
    Text(Range<usize>),
    /// An empty capture, which stands for its place.
    Place(usize),
}

/// The end of a match, if there is one.
type MatchEnd = mlua::Result<Option<usize>>;

pub(super) struct PatternMatcher<'a> {
    pub text: &'a [u8],
    pub captures: Vec<PatternCapture>,
    budget: &'a ScriptBudget,
    nesting: usize,
}

impl<'a> PatternMatcher<'a> {
    pub fn new(text: &'a [u8], budget: &'a ScriptBudget) -> PatternMatcher<'a> {
        PatternMatcher { text, captures: Vec::new(), budget, nesting: 0 }
    }

    /// Matches a pattern at one place.
    pub fn match_at(&mut self, at: usize, pattern: &[u8]) -> MatchEnd {
        self.captures.clear();
        self.nested(at, pattern)
    }

    fn nested(&mut self, at: usize, pattern: &[u8]) -> MatchEnd {
        if self.nesting >= NESTING_MAX {
            return Err(Error::runtime("pattern too complex"));
        }
        self.nesting += 1;
        let end = self.sequence(at, pattern);
        self.nesting -= 1;
        end
    }

    fn sequence(&mut self, mut at: usize, mut pattern: &[u8]) -> MatchEnd {
        loop {
            self.budget.spend(1)?;
            let next;
            (next, pattern) = match pattern {
                [] => return Ok(Some(at)),
                [b'$'] => return Ok((at == self.text.len()).then_some(at)),
                [b'(', b')', rest @ ..] => return self.open(PatternCapture::Place(at), at, rest),
                [b'(', rest @ ..] => return self.open(PatternCapture::Open(at), at, rest),
                [b')', rest @ ..] => return self.close(at, rest),
                [b'%', b'b', open, close, rest @ ..] => (self.balanced(at, *open, *close)?, rest),
                [b'%', b'b', ..] => return Err(Error::runtime("unbalanced pattern")),
                [b'%', b'f', rest @ ..] => self.frontier(at, rest)?,
                [b'%', digit @ b'0'..=b'9', rest @ ..] => (self.repeated(at, *digit)?, rest),
                _ => {
                    let (item, rest) = self.split_item(pattern)?;
                    match rest {
                        [b'?', rest @ ..] => return self.greedy(at, item, 0..2, rest),
                        [b'*', rest @ ..] => return self.greedy(at, item, 0..usize::MAX, rest),
                        [b'+', rest @ ..] => return self.greedy(at, item, 1..usize::MAX, rest),
                        [b'-', rest @ ..] => return self.lazy(at, item, rest),
                        _ => (self.fits(at, item)?.then_some(at + 1), rest),
                    }
                }
            };
            let Some(next) = next else { return Ok(None) };
            at = next;
        }
    }

    fn greedy(&mut self, at: usize, item: &[u8], counts: Range<usize>, rest: &[u8]) -> MatchEnd {
        let mut most = 0;
        while most + 1 < counts.end && self.fits(at + most, item)? {
            most += 1;
        }
        for count in (counts.start..=most).rev() {
            if let Some(end) = self.nested(at + count, rest)? {
                return Ok(Some(end));
            }
        }
        Ok(None)
    }

    fn lazy(&mut self, mut at: usize, item: &[u8], rest: &[u8]) -> MatchEnd {
        loop {
            let end = self.nested(at, rest)?;
            if end.is_some() || !self.fits(at, item)? {
                return Ok(end);
            }
            at += 1;
        }
    }

    fn open(&mut self, capture: PatternCapture, at: usize, rest: &[u8]) -> MatchEnd {
        if self.captures.len() >= CAPTURES_MAX {
            return Err(Error::runtime("too many captures"));
        }
        self.captures.push(capture);
        let end = self.nested(at, rest)?;
        if end.is_none() {
            self.captures.pop();
        }
        Ok(end)
    }

    fn close(&mut self, at: usize, rest: &[u8]) -> MatchEnd {
        let open = self.captures.iter().enumerate().rev().find_map(|(index, capture)| match capture {
            PatternCapture::Open(start) => Some((index, *start)),
            _ => None,
        });
        let (index, start) = open.ok_or_else(|| Error::runtime("invalid pattern capture"))?;
        self.captures[index] = PatternCapture::Text(start..at);
        let end = self.nested(at, rest)?;
        if end.is_none() {
            self.captures[index] = PatternCapture::Open(start);
        }
        Ok(end)
    }

    /// `%bxy`.
    fn balanced(&self, at: usize, open: u8, close: u8) -> MatchEnd {
        if self.text.get(at) != Some(&open) {
            return Ok(None);
        }
        let mut depth = 1;
        for (place, byte) in self.text.iter().enumerate().skip(at + 1) {
            self.budget.spend(1)?;
            depth += if *byte == close { -1 } else { i64::from(*byte == open) };
            if depth == 0 {
                return Ok(Some(place + 1));
            }
        }
        Ok(None)
    }

    /// `%f[set]`. Returns the rest of the pattern, too.
    fn frontier<'p>(&self, at: usize, pattern: &'p [u8]) -> mlua::Result<(Option<usize>, &'p [u8])> {
        if pattern.first() != Some(&b'[') {
            return Err(Error::runtime("missing '[' after '%f' in pattern"));
        }
        let (set, rest) = self.split_item(pattern)?;
        let is_in = |place: Option<usize>| {
            item_has(set, place.and_then(|it| self.text.get(it).copied()).unwrap_or(0))
        };
        Ok(((!is_in(at.checked_sub(1)) && is_in(Some(at))).then_some(at), rest))
    }

    /// `%1` to `%9`.
    fn repeated(&self, at: usize, digit: u8) -> MatchEnd {
        match digit.checked_sub(b'1').and_then(|index| self.captures.get(usize::from(index))) {
            Some(PatternCapture::Text(range)) => {
                self.budget.spend(range.len() as u64 / 16)?;
                Ok(self.text[at..].starts_with(&self.text[range.clone()]).then_some(at + range.len()))
            }
            Some(PatternCapture::Place(_)) => Ok(None),
            Some(PatternCapture::Open(_)) | None => Err(Error::runtime("invalid capture index")),
        }
    }

    fn fits(&self, at: usize, item: &[u8]) -> mlua::Result<bool> {
        self.budget.spend(1 + item.len() as u64 / 4)?;
        Ok(self.text.get(at).is_some_and(|byte| item_has(item, *byte)))
    }

    /// Splits off the first character, class or set.
    fn split_item<'p>(&self, pattern: &'p [u8]) -> mlua::Result<(&'p [u8], &'p [u8])> {
        let mut end = match pattern {
            [b'%'] => return Err(Error::runtime("malformed pattern (ends with '%')")),
            [b'%', ..] => return Ok(pattern.split_at(2)),
            [b'[', b'^', ..] => 2,
            [b'[', ..] => 1,
            _ => return Ok(pattern.split_at(1)),
        };
        // The first character of a set may be a `]`.
        loop {
            let byte = pattern.get(end).ok_or_else(|| Error::runtime("malformed pattern (missing ']')"))?;
            end += if *byte == b'%' { 2 } else { 1 };
            if pattern.get(end) == Some(&b']') {
                self.budget.spend(end as u64 / 4)?;
                return Ok(pattern.split_at(end + 1));
            }
        }
    }
}

fn item_has(item: &[u8], byte: u8) -> bool {
    match item {
        [b'.'] => true,
        [b'%', class] => class_has(*class, byte),
        [b'[', b'^', set @ .., b']'] => !set_has(set, byte),
        [b'[', set @ .., b']'] => set_has(set, byte),
        _ => item == [byte],
    }
}

fn set_has(mut set: &[u8], byte: u8) -> bool {
    loop {
        let is_in;
        (is_in, set) = match set {
            [] => return false,
            [b'%', class, rest @ ..] => (class_has(*class, byte), rest),
            [first, b'-', last, rest @ ..] => ((*first..=*last).contains(&byte), rest),
            [literal, rest @ ..] => (*literal == byte, rest),
        };
        if is_in {
            return true;
        }
    }
}

fn class_has(class: u8, byte: u8) -> bool {
    let is_in = match class.to_ascii_lowercase() {
        b'a' => byte.is_ascii_alphabetic(),
        b'c' => byte.is_ascii_control(),
        b'd' => byte.is_ascii_digit(),
        b'l' => byte.is_ascii_lowercase(),
        b'p' => byte.is_ascii_punctuation(),
        b's' => byte.is_ascii_whitespace() || byte == 0x0b,
        b'u' => byte.is_ascii_uppercase(),
        b'w' => byte.is_ascii_alphanumeric(),
        b'x' => byte.is_ascii_hexdigit(),
        b'z' => byte == 0,
        _ => return class == byte,
    };
    is_in != class.is_ascii_uppercase()
}
