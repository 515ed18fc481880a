#!/bin/sh
# Compiles a crate with counters for its lines. Like instrument.sh, it gets only the crates of this workspace.
case " $* " in
*" --crate-name build_script_build "* | *" --print"* | *" -vV "*) exec "$@" ;;
esac
exec "$@" -Copt-level=0 -Cinstrument-coverage
