#!/bin/sh
# As RUSTC_WORKSPACE_WRAPPER, optimizes the unit tests of the library. With all their cases, that saves more time than it takes.
case " $* " in
*" --crate-name reknit "*" src/lib.rs "*" --test "*) exec "$@" -Copt-level=1 -Cdebug-assertions=on ;;
*) exec "$@" ;;
esac
