# The steps of scripts/test, which reads this file in the root of the repository.
# shellcheck shell=bash

# Each step has a name, a stage, a lane and a description. Steps of the lane "turn" run one after the other, and mostly
# wait for nodes, timers or a browser. The others keep the processors busy meanwhile: "early" during the build, which
# leaves a core idle at times, and "beside" after it.
# shellcheck disable=SC2034 # scripts/test reads it
steps=(
    "core-build|core|turn|the core, the simulator, scenarios, campaigns and their tests build; warnings are errors"
    "core|core|turn|the tests of MeshCore, Simulator, HistoryCheckers and Scenarios"
    "core-scenarios|core|turn|each scenario of the core's protocols holds on its own seeds, mostly 6"
    "campaign|core|turn|a campaign of generated scenarios holds, and another finds, shrinks and repeats a failure"
    "program|core|turn|the bug of an unmodified server is found, and its run repeats"
    "install|rest|turn|installs what the other selected steps need, by Debian package name"
    "format|rest|early|swift format, shellcheck, ESLint, tsc, ruff and mypy report no problems"
    "build|rest|turn|everything else builds; warnings are errors"
    "runtime|rest|turn|the tests of the runtime, with nodes inside the test process"
    "commands|rest|turn|the tests of the subcommands, but for those that start clusters"
    "cluster|rest|turn|the quick start of docs/guides/running-a-cluster.md starts real nodes that replicate a write"
    "real|rest|turn|short scenarios hold with real processes"
    "examples|rest|turn|the programs under Examples/ behave as documented"
    "stored|rest|turn|the data of each released commit opens whole"
    "listings|rest|beside|the Swift listings of the released manual compile and run, and the examples are unchanged"
    "hostile|rest|turn|a node rejects 20,000 bad inputs, each for the right reason, and keeps responding"
    "libraries|rest|beside|the tests of all other modules"
    "replay|rest|beside|each other scenario holds on its own seeds (MESH_SEEDS=1..100 for all), and two processes agree"
    "conformance|rest|beside|the data-driven tests pass, and etcd's quorum tests too if MESH_VECTORS has them"
    "purity|rest|beside|the pure targets reference no clock, system randomness, task or file"
    "docs|rest|beside|the links in documentation comments resolve, and the Swift blocks of the manual compile"
    "cluster-files|rest|turn|nodes as processes cope with real disks: full ones, wrong permissions and renamed files"
    "clusters|rest|beside|nodes as processes join, leave, lose disks, back up and share every kind of data"
    "interactive|rest|turn|each line of a generated session of mesh interactive does what it means, or is refused"
    "arguments|rest|turn|a request with a generated time or metadata does what it means, or is refused"
    "attach|rest|turn|attached databases choose one writer, refuse unsafe schemas, pause, verify, and follow migrations"
    "hub|rest|turn|the hub speaks PeerPigeon's protocol, WebSocket and TLS to the websockets package, federates and keeps its limits"
    "webrtc|rest|turn|native nodes exchange data over WebRTC with aiortc, Chromium and each other"
    "wasm|rest|turn|the pure targets compile as Embedded Swift, for the playground and for the JavaScript library"
    "apple|rest|beside|the core compiles as Embedded Swift for iOS, and elsewhere than on Linux a library that needs it says so"
    "browser|rest|turn|the pages work in a headless browser: content, keyboard and frame rate"
    "tabs|rest|turn|the JavaScript library, as npm installs it, works in Chromium, Firefox, WebKit and Node.js, and beside native nodes"
    "stored-library|rest|turn|the tabs' storage of each released commit opens whole"
    "deploy|rest|turn|the files under deploy/ parse and agree with each other"
    "few-mutants|rest|early|a few mutants are caught, and the correct code passes the same runs"
    "embedded|rest|beside|a sample of the core's scenarios have the same digests under wasm32"
    "processes|rest|beside|unmodified programs get the same results on virtual hosts as on real ones, and etcd, Redis Sentinel and SQLite get their verdicts"
    "real-nodes|rest|beside|real nodes on virtual hosts lose no write to a careful operator, and report every loss to a careless one"
    "maintenance|rest|beside|attached databases equal plain SQLite through generated schemas, migrations and commands of an operator"
    "simulated-rooms|rest|beside|generated users of the JavaScript library lose nothing through reloads, closed tabs, outages and wrong clocks"
    "crash-matrix|rest|beside|the log survives 2,000 each of crash points, flipped bits, truncated files, full disks and recycled files; a Raft group survives 600 crash points, and 150 with bit rot"
    "decoders|rest|beside|60,000 corrupt messages, 6,000 corrupt logs and corrupt handshakes, tokens and datagrams are read without a trap, in bounded memory"
    "marks|rest|beside|campaigns of every profile hit the coverage marks in Tests/Fixtures/Corpus/marks"
    "packages|rest|beside|the archive, the Debian package and the wheel work when installed in an empty folder, and so does mesh new"
    "bench|rest|beside|the benchmarks run and allocate no more than Benchmarks/thresholds.txt allows"
    "more-campaigns|long|turn|the campaigns of databases, rooms, sessions and arguments hold for larger samples"
    "more-embedded|long|turn|all of the core's scenarios have the same digests under wasm32"
    "more-tabs|long|turn|fifteen tabs deliver every message, closed channels reach only their members, stores refuse without a majority, and tabs recover from a blocked network and from being frozen"
    "arm64|long|turn|the tab's core builds as a C library for arm64, on which recordings of tabs replay under qemu-user"
    "more-processes|long|turn|programs in six languages repeat byte for byte 100 times, and etcd and SQLite hold for 200 seeds"
    "more-real-nodes|long|turn|the same holds in 200 runs of real nodes, and in 20 that upgrade from the release"
    "suite-names|long|turn|a run of suites, with or without coverage, passes only if each of its names matches a test"
    "first|long|turn|the README's first build stays within its budget, and has the digests of the release build"
    "alone|long|turn|the example of docs/guides/installing.md builds as a dependency on a plain clone, without OpenSSL or another system library"
    "mutants|long|turn|every mutant is caught, the correct code passes the same campaigns, and injected nondeterminism is detected"
    "recorded-bug|long|turn|a recording of real nodes with a mutant replays to the same violation"
    "soak|long|turn|five real nodes under load, killed and paused for two minutes, keep every property and leak no resources"
    "wrong-steps|long|turn|operator errors (copied folders, swapped keys, removal of needed voters), twenty times each, are rejected or harmless"
    "afternoon|long|turn|five nodes of a released commit are upgraded, killed, paused, filled up and lost under load, and lose no acknowledged write"
    "channel|long|turn|three real nodes share 150,000 entries, and one that joins late or was away gets all of them"
    "tables|long|turn|three databases on real nodes end equal, although nodes and attachments are killed; so do two after 1,000 concurrent writes by Django and SQLAlchemy"
    "simulated-tables|long|turn|an application's writes to attached databases on virtual hosts reach their rows, through power failures, restores and wrong clocks"
    "overlay|long|turn|fifty real nodes with five links each deliver every message and find every value while a fifth are killed"
    "nat|long|turn|nodes join, restart and are revoked over WebRTC; they and Chromium link through NATs in network namespaces, with STUN and TURN, or the doctor says why not"
    "bft|long|turn|Byzantine consensus holds in all 262,144 cases of one twin and four views, in 1,000 generated scenarios, and on real nodes with a twin and 50 rounds of kills"
    "hpke|long|turn|an independent implementation of HPKE opens what a node seals, and the reverse; the published vectors of HPKE and Ed25519 pass"
    "sanitize|long|turn|no use after free, overflow or leak where unsafe code is, and in the simulator on top of it; no data race in the runtime"
    "editors|long|turn|Vim, Neovim and Emacs highlight a scenario, and Neovim shows an error and its correction"
    "slurm|long|turn|a real Slurm job array with one shard killed gives the digest of a single run"
)

# Names what the selected steps need; alone, it installs what the second stage needs.
step_install() {
    local name needs=()
    # shellcheck disable=SC2154 # scripts/test sets it
    for name in "${selected[@]}"; do [ "$name" = install ] || needs+=("$name"); done
    [ "${#needs[@]}" -gt 0 ] || needs=(--rest)
    mkdir -p .build && flock .build/install.lock scripts/checks/install "${needs[@]}"
}

step_format() {
    local places=(Package.swift Sources Tests Examples Benchmarks/Package.swift Benchmarks/Sources scripts/build packaging
        Benchmarks/papers/Package.swift Benchmarks/papers/Sources)
    swift format lint --strict --recursive "${places[@]}" || return
    scripts/lint && scripts/linters/self-test
}

# Programs may take random numbers from the date, and a seed must give the same run on every day.
export MESH_DATE=2020-09-13T12:26:40Z

# Multiplies the size of the campaigns.
scale=1

# All at once: the modules of a release build compile one after the other and leave a core idle.
step_build() { build_with_tests; }

step_core-build() { MESH_STAGE=core build_with_tests; }

# Each stage has its own build plan, and SwiftPM would reuse that of the other.
build_with_tests() {
    rm -f .build/release.yaml
    local status=0
    swift build -c release --build-tests || status=$?
    rm -f .build/release.yaml
    return $status
}

core_tests='^(MeshCoreTests|SimulatorTests|HistoryCheckersTests|ScenariosTests)\.'

step_core() { MESH_TEST_SCALE="${MESH_TEST_SCALE:-$scale}" run_tests --filter "$core_tests"; }

core_scenarios='^scenarios/(broadcast|gossip|membership|mesh|raft|regressions|storage|swim)/'

step_core-scenarios() { replay_scenarios mesh-core -E "$core_scenarios"; }

step_campaign() { scripts/checks/core campaign; }

step_program() { scripts/checks/core program; }

# The lock lets several steps, and several runs of scripts/test, ask for it at once.
step_wasm() {
    mkdir -p .build &&
        flock .build/wasm.lock sh -c 'scripts/build/build-embedded && scripts/build/build-browser && scripts/build/pack-library'
}

step_docs() { MESH_MODULES=".build/release/Modules" scripts/checks/check-docs; }

# The command that runs the test executable, if any.
host=()

# Runs the test executable directly, because `swift test` would lock the build folder against the other steps.
run_tests() {
    local said status=0
    said="$(mktemp)"
    [ -z "${MESH_QUICK:-}" ] || set -- "$@" --skip "^($(grep '^[A-Z]' Tests/slow.txt | paste -sd '|'))\\("
    NO_COLOR=1 "${host[@]}" ".build/release/meshPackageTests.xctest" --testing-library swift-testing "$@" 2>&1 |
        tee "$said" || status=$?
    # Failures are repeated at the end, because thousands of lines can follow the first.
    [ "$status" -eq 0 ] || grep -F '✘' "$said" | grep -vF 'known issue at' | cut -c1-600 | tail -n 40
    rm "$said"
    return $status
}

runtime_tests='^(MeshRuntimeTests|AsyncRuntimeTests)\.'
webrtc_tests='^WebRTCTests\.'
command_tests='^[A-Za-z]+CommandTests\.'
cluster_tests='^ClusterTests\.'

# Nodes inside the test process need its thread pool, which other tests would block for minutes. If all of them started
# at once, each would wait for the pool as long as all take, and could time out.
run_node_tests() { SWT_EXPERIMENTAL_MAXIMUM_PARALLELIZATION_WIDTH=6 run_tests --filter "$@"; }

# These change users, trace processes, use multicast, measure the page cache or a disk, or block a thread of the pool.
real_machine_tests='HostileDiskTests|NodeFailureTests/(permission|full|nearlyFull)|RenamedFileTests|DiscoveryTests|SearchTests'
real_machine_tests+='|FileDirectoryTests|ControlGuardTests/tokens'

run_on_real_machine() { run_node_tests "($1).*($real_machine_tests)"; }

# Runs the other tests of nodes on a virtual host, where no load makes a timer expire. MESH_TEST_SEEDS=1..20 tries more schedules.
run_on_virtual_time() {
    # Seeded tests compute for seconds in the thread pool of the nodes, which must not miss their timers for that.
    local host=(.build/release/mesh run --seed "${MESH_TEST_SEEDS:-1}" --count off --)
    run_node_tests "$1" --skip "$real_machine_tests"
}

step_runtime() {
    run_on_real_machine '^MeshRuntimeTests\.' && run_on_virtual_time '^MeshRuntimeTests\.' &&
        run_node_tests '^AsyncRuntimeTests\.'
}

step_commands() { run_tests --filter "$command_tests"; }

step_cluster-files() { run_on_real_machine "$cluster_tests"; }

step_clusters() { run_on_virtual_time "$cluster_tests"; }

step_libraries() {
    MESH_TEST_SCALE="${MESH_TEST_SCALE:-$scale}" \
        run_tests --skip "$core_tests" --skip "$runtime_tests" --skip "$webrtc_tests" --skip "$command_tests" \
        --skip "$cluster_tests"
}

# The thread sanitizer itself crashes under a file size limit, and on an empty `inout` value in the simulator.
step_sanitize() {
    scripts/build/run-suite --sanitize address OutboxTests RingTests BytesTests SimulationTests &&
        scripts/build/run-suite --sanitize thread --skip 'HostileDiskTests|ConformanceTests' MeshRuntimeTests
}

step_examples() { Examples/try --built; }

step_stored() { Tests/Stored/run; }

step_listings() { Tests/Stored/run --programs; }

step_stored-library() { step_wasm && Tests/Stored/run --library; }

step_attach() { Tests/Integration/Attach/run; }

step_processes() { Tests/Integration/Processes/run; }

step_more-processes() { Tests/Integration/Processes/run --long; }

step_real-nodes() { Tests/Integration/Nodes/run; }

# build_released COMMIT PRODUCT...: builds programs of a released commit beside the other builds, unless they are there,
# and prints their folder.
build_released() {
    local commit="$1" clone=".build/$1" product
    for product in "${@:2}"; do
        [ ! -x "$clone/.build/release/$product" ] || continue
        [ -d "$clone" ] || git clone --quiet --shared --no-checkout . "$clone" || return
        (cd "$clone" && git checkout --quiet "$commit" && swift build -c release --product "$product") >&2 || return
    done
    echo "$PWD/$clone/.build/release"
}

step_more-real-nodes() {
    local old
    Tests/Integration/Nodes/run --seeds 1..200 --jobs "$(nproc)" &&
        old="$(build_released 7099032f mesh)" &&
        Tests/Integration/Nodes/run --seeds 1..20 --jobs "$(nproc)" --old "$old/mesh"
}

step_more-campaigns() {
    local rooms=Tests/Integration/Rooms/run
    Tests/Integration/Maintenance/run 1..8 && Tests/Integration/Interactive/run 50 &&
        Tests/Integration/Arguments/run 150 && step_wasm &&
        $rooms stories 1..8 && $rooms idioms 1..10 && $rooms sizes 3..4 && $rooms costs 1..7
}

step_interactive() { Tests/Integration/Interactive/run; }

step_arguments() { Tests/Integration/Arguments/run; }

step_suite-names() { Tests/Integration/Suites/run; }

step_hub() { Tests/Integration/Hub/run; }

step_packages() { step_wasm && scripts/checks/check-packages; }

step_cluster() { scripts/checks/demo-cluster; }

step_conformance() {
    local places=(Tests/Fixtures/Conformance)
    if [ -n "${MESH_VECTORS:-}" ] && [ -d "$MESH_VECTORS/etcd-raft/quorum" ]; then
        places+=("$MESH_VECTORS/etcd-raft/quorum")
    else
        echo "skipped: etcd's quorum tests: MESH_VECTORS names no folder with etcd-raft/quorum"
    fi
    .build/release/mesh conformance "${places[@]}"
}

# replay_scenarios PROGRAM GREP-ARGUMENT...: replays the scenarios whose paths grep selects.
# A file's own seed range reflects the cost of its runs.
replay_scenarios() {
    local file own seeds limit
    local -A files=()
    while read -r file; do
        own="$(sed -nE 's/^seeds 1(\.\.([0-9]+))?$/0\2/p' "$file")"
        [ -n "$own" ] || own=20
        seeds=$((10#$own))
        [ "$seeds" -gt 0 ] || seeds=1
        # A failure that the file expects may occur in few of its runs.
        limit=$((6 * scale))
        ! grep -qE '^ +failure ' "$file" || limit=30
        [ "$seeds" -le "$limit" ] || seeds=$limit
        files[${MESH_SEEDS:-1..$seeds}]+=" $file"
    done < <(find scripts/build/embedded scenarios -name '*.mesh' | grep "${@:2}" | LC_ALL=C sort)
    for seeds in "${!files[@]}"; do
        # No name of ours has a space.
        # shellcheck disable=SC2086
        ".build/release/$1" replay ${files[$seeds]} --seed "$seeds" || return
    done
}

step_replay() {
    replay_scenarios mesh -vE "$core_scenarios" &&
        .build/release/mesh replay scenarios/regressions scenarios/storage --verify
}

step_crash-matrix() {
    local kind
    for kind in log rot cut full recycled; do
        .build/release/mesh crash-matrix --points $((2000 * scale)) --only "$kind" || return
    done
    .build/release/mesh crash-matrix --points $((600 * scale)) --only raft &&
        .build/release/mesh crash-matrix --points $((150 * scale)) --only raft-rot
}

# Screenshots are kept in .build/browser.
step_browser() { step_wasm && Tests/Integration/Browser/run; }

# A clean build in its own folder. It is unoptimised, so it runs only the first seconds of each scenario.
step_first() {
    rm -rf .build/first
    scripts/checks/build-cost --into .build/first &&
        MESH_DEBUG=.build/first/quick/release/mesh-sim MESH_DEBUG_UNTIL="${MESH_DEBUG_UNTIL:-2s}" scripts/checks/check-digests
}

step_mutants() { scripts/campaigns/mutants --quick && scripts/campaigns/leaks && scripts/campaigns/node-mutants; }

step_few-mutants() { scripts/checks/few-mutants; }

step_real() { scripts/checks/real; }

step_recorded-bug() { scripts/campaigns/recorded-bug; }

step_editors() { scripts/checks/check-editors .build/release/mesh; }

step_soak() { scripts/campaigns/soak; }

step_wrong-steps() {
    MESH_WRONG_STEPS=20 run_tests --filter 'CopiedFolderTests|RemoveTests/wrongSteps|RenamedFileTests|ValueTests/exact'
}

step_afternoon() { scripts/campaigns/afternoon; }

step_channel() { Benchmarks/scale/channel; }

step_maintenance() { Tests/Integration/Maintenance/run; }

step_simulated-tables() { Tests/Integration/Tables/run && Tests/Integration/Tables/run --one-writer; }

step_tables() { Benchmarks/scale/tables && MESH_ATTACH_WRITES=1000 Tests/Integration/Attach/run test_django test_sqlalchemy; }

step_overlay() { Tests/Integration/Overlay/run; }

step_tabs() { step_wasm && Tests/Integration/Tabs/run; }

step_simulated-rooms() { step_wasm && Tests/Integration/Rooms/run; }

step_arm64() {
    step_wasm && scripts/build/build-arm64 &&
        MESH_ARM64_HOST="$PWD/.build/arm64/replay" Tests/Integration/Tabs/run recording
}

step_more-tabs() { step_wasm && Tests/Integration/Tabs/run --long; }

step_webrtc() { run_node_tests "$webrtc_tests" && Tests/Integration/WebRTC/run; }

step_nat() { Tests/Integration/WebRTC/run lifecycle && Tests/Integration/WebRTC/run nat; }

step_bft() {
    MESH_BFT_VIEWS=4 MESH_BFT_SEEDS=1000 MESH_BFT_KILLS=50 run_tests --filter 'BFTTests|BFTClusterTests'
}

step_hpke() {
    local vectors
    Tests/Integration/HPKE/run .build/release/mesh &&
        vectors="$(realpath -e .build/hpke/lib/*/site-packages/cryptography_vectors)" &&
        MESH_VECTORS="$(dirname "$vectors")" run_tests --filter PublishedVectorTests
}

step_decoders() {
    .build/release/torture decoders --count $((60000 * scale)) && .build/release/torture logs --corpus Tests/Fixtures/Corpus/wal &&
        .build/release/torture logs --count $((6000 * scale)) && .build/release/torture links Tests/Fixtures/Corpus/links
}

step_hostile() { .build/release/torture peers --count 20000; }

step_alone() { scripts/checks/check-alone; }

step_apple() { scripts/checks/check-apple; }

step_purity() { scripts/checks/check-purity; }

step_embedded() { step_wasm && scripts/checks/check-embedded --sample; }

step_more-embedded() { step_wasm && scripts/checks/check-embedded; }

step_marks() { scripts/checks/marks; }

step_deploy() { scripts/checks/check-deploy; }

step_slurm() { deploy/slurm/try; }

step_bench() {
    # Both build in the same folder.
    wait_for packages
    scripts/build/build-nested Benchmarks &&
        scripts/checks/check-usage &&
        .build/release/bench --quick --check Benchmarks/thresholds.txt &&
        .build/release/transport-bench --quick &&
        .build/release/crypto-bench --quick &&
        .build/release/channels liar --entries 1000 &&
        .build/release/tables-bench --rows 1000 --rounds 1 &&
        Benchmarks/scale/followers --rows 2000 &&
        Benchmarks/peers/files/run --quick
}
