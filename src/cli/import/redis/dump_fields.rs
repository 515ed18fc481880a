//! The numbers and strings of which a dump of Redis consists.

use std::io::{self, BufRead, BufReader, Read};

use crate::cli::import::record::ImportError;

pub(super) struct DumpFields<'a>(pub BufReader<Box<dyn Read + 'a>>);

impl DumpFields<'_> {
    pub fn array<const N: usize>(&mut self) -> Result<[u8; N], ImportError> {
        let mut bytes = [0; N];
        self.0.read_exact(&mut bytes).map_err(cut_short)?;
        Ok(bytes)
    }

    pub fn number(&mut self) -> Result<u64, ImportError> {
        let [first] = self.array()?;
        self.number_after(first)
    }

    fn number_after(&mut self, first: u8) -> Result<u64, ImportError> {
        Ok(match first {
            ..0x40 => first.into(),
            0x40..0x80 => u16::from_be_bytes([first - 0x40, self.array::<1>()?[0]]).into(),
            0x80 => u32::from_be_bytes(self.array()?).into(),
            0x81 => u64::from_be_bytes(self.array()?),
            _ => return Err(invalid("number")),
        })
    }

    /// Reads a string. Skips one of more than `bytes_max` bytes, and returns `None`.
    pub fn string(&mut self, bytes_max: usize) -> Result<Option<Vec<u8>>, ImportError> {
        let digits = |number: i32| Ok(Some(number.to_string().into_bytes()));
        let (stored, unpacked) = match self.array()? {
            [0xc0] => return digits(i8::from_le_bytes(self.array()?).into()),
            [0xc1] => return digits(i16::from_le_bytes(self.array()?).into()),
            [0xc2] => return digits(i32::from_le_bytes(self.array()?)),
            [0xc3] => (self.number()?, Some(self.number()?)),
            [first] => (self.number_after(first)?, None),
        };
        if stored.max(unpacked.unwrap_or(0)) > bytes_max as u64 {
            return self.skip_bytes(stored).map(|()| None);
        }
        let mut bytes = vec![0; stored as usize];
        self.0.read_exact(&mut bytes).map_err(cut_short)?;
        let Some(length) = unpacked else { return Ok(Some(bytes)) };
        let whole =
            lzf::decompress(&bytes, length as usize).ok().filter(|whole| whole.len() as u64 == length);
        whole.map(Some).ok_or_else(|| invalid("compressed string"))
    }

    /// Reads a fraction as text.
    pub fn fraction(&mut self) -> Result<Vec<u8>, ImportError> {
        match self.array()? {
            [length @ ..253] => (0..length).map(|_| self.array().map(|[byte]| byte)).collect(),
            [code] => Ok(["nan", "inf", "-inf"][usize::from(code - 253)].into()),
        }
    }

    /// Skips fields. Each takes at least one byte, so no count in a damaged file makes this run long.
    ///
    /// | sign | field |
    /// |---|---|
    /// | `n`, `s` | a number, a string |
    /// | a digit | that many bytes |
    /// | `(…)` | a count, and these fields that often |
    /// | `m`, `a` | the data of a module, of an array |
    pub fn skip(&mut self, mut layout: &[u8]) -> Result<(), ImportError> {
        while let Some(sign) = layout.split_off_first() {
            match sign {
                b' ' | b')' => {}
                b'n' => drop(self.number()?),
                b's' => drop(self.string(0)?),
                b'm' => self.skip_module()?,
                b'a' => self.skip_array()?,
                b'(' => {
                    let mut depth = 1;
                    let end = layout.iter().position(|sign| {
                        depth += i32::from(*sign == b'(') - i32::from(*sign == b')');
                        depth == 0
                    });
                    let inner = end.and_then(|end| layout.split_off(..end)).expect("brackets are paired");
                    (0..self.number()?).try_for_each(|_| self.skip(inner))?;
                }
                digit => self.skip_bytes((digit - b'0').into())?,
            }
        }
        Ok(())
    }

    fn skip_module(&mut self) -> Result<(), ImportError> {
        while let tag @ 1.. = self.number()? {
            self.skip_one_of(b" nn48s", tag)?;
        }
        Ok(())
    }

    fn skip_array(&mut self) -> Result<(), ImportError> {
        let count = self.number()?;
        // The place of the next insert, if there is one.
        self.skip(b"(n)")?;
        (0..count).try_for_each(|_| {
            let (_index, tag) = (self.number()?, self.number()?);
            self.skip_one_of(b"s88s", tag)
        })
    }

    fn skip_one_of(&mut self, signs: &[u8], tag: u64) -> Result<(), ImportError> {
        let sign = usize::try_from(tag).ok().and_then(|tag| signs.get(tag));
        self.skip(&[*sign.ok_or_else(|| invalid("element"))?])
    }

    fn skip_bytes(&mut self, mut count: u64) -> Result<(), ImportError> {
        while count > 0 {
            let skipped = count.min(self.0.fill_buf()?.len() as u64);
            if skipped == 0 {
                return Err(cut_short(io::ErrorKind::UnexpectedEof.into()));
            }
            self.0.consume(skipped as usize);
            count -= skipped;
        }
        Ok(())
    }
}

pub(super) fn invalid(what: &str) -> ImportError {
    ImportError::File(format!("the dump has an invalid {what}; import from the running server instead"))
}

fn cut_short(error: io::Error) -> ImportError {
    match error.kind() {
        io::ErrorKind::UnexpectedEof => ImportError::File("the dump is incomplete".into()),
        _ => error.into(),
    }
}
