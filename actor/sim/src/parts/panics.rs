//! Catches the panic of a node and returns its message and place, without printing it.

use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind, set_hook, take_hook};
use std::sync::Once;

thread_local! {
    /// The message of the last panic inside [`catch_panic`]. `None` outside of it.
    static MESSAGE: RefCell<Option<String>> = const { RefCell::new(None) };
}

static INSTALL_HOOK: Once = Once::new();

/// Runs `action`. If `action` panics, the caller must not use anything that `action` changed.
///
/// # Errors
/// The message and the place of the panic.
pub fn catch_panic<T>(action: impl FnOnce() -> T) -> Result<T, String> {
    INSTALL_HOOK.call_once(|| {
        let previous = take_hook();
        set_hook(Box::new(move |info| {
            if !keep_message(info) {
                previous(info);
            }
        }));
    });
    let outer = MESSAGE.replace(Some(String::new()));
    let result = catch_unwind(AssertUnwindSafe(action));
    let message = MESSAGE.replace(outer).unwrap_or_default();
    result.map_err(|_| message)
}

/// Stores the message of a panic inside [`catch_panic`]. Returns false for any other panic.
fn keep_message(info: &PanicHookInfo<'_>) -> bool {
    let payload = info.payload();
    let text = payload.downcast_ref::<&str>().copied();
    let text = text.or_else(|| payload.downcast_ref::<String>().map(String::as_str));
    let text = text.unwrap_or("(no message)");
    let place = info.location().map_or_else(String::new, |at| format!(" at {}:{}", at.file(), at.line()));
    MESSAGE.with_borrow_mut(|message| {
        let is_inside = message.is_some();
        if is_inside {
            *message = Some(format!("panicked{place}: {text}"));
        }
        is_inside
    })
}

#[cfg(test)]
mod tests {
    use super::catch_panic;

    #[test]
    fn a_panic_is_returned_with_its_message_and_place() {
        let text = catch_panic(|| -> u8 { panic!("no {}", "way") }).unwrap_err();

        assert!(text.starts_with("panicked at "), "{text}");
        assert!(text.contains("panics.rs") && text.ends_with(": no way"), "{text}");
        assert_eq!(catch_panic(|| 5), Ok(5));
    }
}
