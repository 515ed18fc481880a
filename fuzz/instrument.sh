#!/bin/sh
# Compiles a crate with the counters that guide libFuzzer. As RUSTC_WORKSPACE_WRAPPER, it gets only the crates of this workspace.
# Cargo keeps those apart, and shares all dependencies with the optimized simulator. It does not notice changes of this file.
case " $* " in
# These could not be linked with the counters, or only ask about the compiler.
*" --crate-name build_script_build "* | *" --print"* | *" -vV "*) exec "$@" ;;
# The simulator compiles the generic node. Its inputs are choices, so traces of comparisons would only cost time.
*" --crate-name reknit_sim "* | *" --crate-name reknit_actor_sim "*) ;;
*) set -- "$@" -Cllvm-args=-sanitizer-coverage-trace-compares ;;
esac
# More optimization costs more build time than it saves.
exec "$@" -Copt-level=1 -Cpasses=sancov-module -Cllvm-args=-sanitizer-coverage-level=3 \
    -Cllvm-args=-sanitizer-coverage-inline-8bit-counters -Cllvm-args=-sanitizer-coverage-pc-table
