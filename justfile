# Common commands. `just` alone lists them.

set shell := ["bash", "-euo", "pipefail", "-c"]
set positional-arguments

# `just seed=7 sim`, `SEED=7 just sim` and `just sim seed=7` do the same.
seed := env("SEED", "")

_list:
    @just --list --unsorted

# Run formatter, lints and all tests. Every change must pass.
check:
    cargo fmt --all --check
    cargo clippy --workspace --all-targets -- -D warnings
    cargo test --workspace

# Start a cluster of three nodes from examples/, on ports 8081 to 8083. Ctrl-C stops it.
run:
    #!/usr/bin/env bash
    set -euo pipefail
    cargo build --release -p reknit --bin reknit
    # Each node gets its own process group. Ctrl-C then reaches it only once, through the trap.
    set -m
    trap 'kill $(jobs -p) 2>/dev/null; wait' EXIT
    trap 'exit 0' INT TERM
    for number in 1 2 3; do
        target/release/reknit serve "examples/node$number.yaml" &
    done
    echo "try: curl -X PUT localhost:8081/kv/color -d '\"red\"' && sleep 1 && curl localhost:8083/kv/color"
    wait -n

# Build a static program, and pack it with manual pages, completions and licences as tar.gz and .deb in target/dist.
dist:
    deploy/build
    deploy/package target/optimized/reknit

# Play one random run or scenario: just sim seed=7 | just sim 7 | just sim seed=7 scenario=rejoin_stale | just sim help
[no-exit-message]
sim *args:
    #!/usr/bin/env bash
    # One run takes seconds without optimization, whose build takes minutes. A seed has the same trace in both builds.
    many=' -*(seeds[= ]|scenarios |pairs |partitions |searches |members |shrink )|scenarios/long/' profile=dev
    if [[ " $* " =~ $many || -e ${CARGO_TARGET_DIR:-target}/checked/sim ]]; then profile=checked; fi
    [[ -e ${CARGO_TARGET_DIR:-target}/${profile/dev/debug}/sim ]] && quiet=--quiet || quiet=
    if [[ " $* " =~ world[=\ ]real && -z ${SIM_PROGRAM-} ]]; then
        cargo build --quiet --bin reknit
        export SIM_PROGRAM=${CARGO_TARGET_DIR:-target}/debug/reknit
    fi
    # The unoptimized build shares the library with the node and the tests. The optimized one leaves the server out.
    [[ $profile == checked ]] && package=--package=reknit-sim || package=
    exec cargo run $quiet --profile $profile $package --bin sim -- {{ if seed == "" { "" } else { "seed=" + quote(seed) } }} "$@"

# Play runs of all kinds in the fast world, half of the time variations: just sweep | just sweep 0..50000 | just sweep 0..100 scenario=smoke
[no-exit-message]
sweep seeds="0..5000" *args:
    #!/usr/bin/env bash
    shift
    [[ " $* " =~ \ -*scenario[=\ ] ]] || set -- scenario=random-all "$@"
    exec {{ quote(just_executable()) }} seed= sim seeds={{ quote(trim_start_match(seeds, "seeds=")) }} "$@"

# Play a scenario with 50 seeds, and 500 variations of it. A fix must pass this: just neighbours rejoin_stale
[no-exit-message]
neighbours +scenarios:
    @{{ quote(just_executable()) }} seed= sim scenarios "$@" seeds=0..50 variations=0..500 world=fast

# Run real nodes under load, kill, restart and replace them, and check that nothing grows: just soak | just soak minutes=30
soak minutes="30":
    @cargo build --quiet --release -p reknit --bin reknit
    @.ci/soak.py {{ quote(trim_start_match(minutes, "minutes=")) }} target/release/reknit serve

# Run the last release beside this source under load: upgrade, roll back, upgrade, raise the level: just upgrade-test --help
[no-exit-message]
upgrade-test *args:
    @.ci/upgrade/main.py "$@"

# Measure Reknit beside other stores, about half an hour: just bench | just bench quick | just bench plain speed | just bench counts | just bench collections | just bench fleet | just bench slow_disk | just bench memory | just bench against PROGRAM
bench *args:
    #!/usr/bin/env bash
    set -euo pipefail
    if [[ "${1-}" == links || "${1-}" == fleet || "${1-}" == workloads || "${1-}" == slow_disk || "${1-}" == memory ]]; then
        cargo build --quiet --release -p reknit --bin reknit
        PATH=$PATH:$PWD/target/tools/bin exec "bench/$1.py" target/release/reknit "${@:2}"
    fi
    if [[ "${1-}" == counts ]]; then exec .ci/counts "${@:2}"; fi
    if [[ "${1-}" == collections ]]; then
        cargo build --quiet --release -p reknit --bin reknit
        PATH=$PATH:$PWD/target/tools/bin exec bench/collection_costs.py target/release/reknit "${@:2}"
    fi
    # The build that `cargo install` makes. Only the part `simulator` needs that program.
    if [[ "${1-}" == plain ]]; then
        if [[ $# == 1 || "${*:2}" == quick || "$*" == *simulator* ]]; then cargo build --quiet --release -p reknit-sim; fi
        cargo build --quiet --release -p reknit-bench -p reknit --bin bench --bin reknit
        exec target/release/bench "${@:2}"
    fi
    # These need no profile-guided build.
    if [[ "${1-}" == quick || "${1-}" == against ]]; then
        cargo build --quiet --profile production -p reknit-bench -p reknit -p reknit-sim --bins
        exec target/production/bench "$@"
    fi
    deploy/build
    target/optimized/bench "$@"

# Play runs with known bugs, write their rows of sim/MUTANTS.md, fail if a bug is not found: just mutants | just mutants tie-keeps | just mutants no-shrink
[no-exit-message]
mutants *ids:
    @cargo run --quiet --bin sim -- mutants "$@"

# Count the hard known bugs that generated runs find in a processor minute each: just measure | just measure runs=drawn | just measure seconds=10 tie-keeps
[no-exit-message]
measure *args:
    @{{ quote(just_executable()) }} seed= sim measure "$@"

# Play runs with one known bug: just mutant tie-keeps seed=0 world=fast shrink
[no-exit-message]
mutant id *args:
    @shift; cargo run --quiet --bin sim -- mutant={{ quote(id) }} "$@"

# List all simulated faults and their probabilities.
faults:
    @{{ quote(just_executable()) }} seed= sim faults

# Show the first difference between two runs: just diff target/sim/random-fast-7 target/twice/random-fast-7
[no-exit-message]
diff one other:
    @{{ quote(just_executable()) }} seed= sim diff {{ quote(one) }} {{ quote(other) }}

# Fuzz one target for some minutes, guided by coverage: just fuzz wire | just fuzz store 30
[no-exit-message]
fuzz target minutes="1":
    @.ci/fuzz.py "$1" --seconds $(( $2 * 60 ))

# Fuzz all targets in turn: just fuzz-all | just fuzz-all 60
[no-exit-message]
fuzz-all minutes="30":
    @.ci/fuzz.py $(basename -s .rs fuzz/fuzz_targets/*.rs) --seconds $(( $1 * 60 ))

# Replay the committed fuzz inputs and variations of them, with stable Rust: just replay | just replay sync runs=10000
replay *args:
    @cargo run --quiet --profile fuzz -p reknit-fuzz -p reknit-sim --bin replay -- "$@"

# Renew the pictures of the README, in a real browser.
pictures:
    cargo build --quiet --bin reknit --bin sim
    .ci/pictures target/debug/reknit target/debug/sim
