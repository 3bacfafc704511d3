# Fuzzing on GitHub. This file belongs in .github/workflows/ at the root of your repository; check the values under "env".
#
# Each pull request is fuzzed for a few minutes with seeds derived from its commit, so anyone can repeat the campaign. Each night,
# a longer campaign with new seeds runs on several machines, and their records are merged. Both replay scenarios/regressions first.
# Failures are shrunk, annotated and uploaded; nightly failures are cached, and fail every night until they hold.
# A fix can leave a shrunk scenario unknown. Then copy it under the same name from "found" in the artifact "night" to
# scenarios/regressions, which takes it out of the cache, and edit it until it holds.
name: fuzz

on:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  # A push to a pull request replaces the campaign before it; nights and manual runs end by themselves.
  group: fuzz-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  # What is fuzzed: a profile, or files and folders of scenarios.
  SUBJECT: --profile all
  # Required: the URL of a clone of mesh that the runner can read.
  MESH_REPOSITORY: ""
  # A branch, tag or full commit hash of that clone.
  MESH_REVISION: main
  # How long each machine fuzzes at night; at most 4h.
  NIGHT_TIME: 1h

defaults:
  run:
    shell: bash

jobs:
  build:
    runs-on: ubuntu-24.04
    container: swift:6.3-bookworm
    timeout-minutes: 30
    steps:
      # A cache entry never changes, so its key must be a commit rather than a branch.
      - name: Fetch mesh
        id: source
        run: |
          set -euo pipefail
          git init --quiet source
          git -C source fetch --quiet --depth 1 "${MESH_REPOSITORY:?set it in this workflow}" "$MESH_REVISION"
          git -C source checkout --quiet FETCH_HEAD
          echo "commit=$(git -C source rev-parse HEAD)" >>"$GITHUB_OUTPUT"
      - uses: actions/cache@v5
        id: mesh
        with:
          path: mesh
          key: mesh-${{ runner.arch }}-${{ steps.source.outputs.commit }}
      - name: Build mesh
        if: steps.mesh.outputs.cache-hit != 'true'
        run: |
          set -euo pipefail
          apt-get update -qq && apt-get install -y -qq --no-install-recommends libssl-dev
          swift build -c release --package-path source --product mesh --static-swift-stdlib
          cp source/.build/release/mesh mesh
      - uses: actions/upload-artifact@v6
        with:
          name: mesh
          path: mesh
          retention-days: 1

  pull-request:
    if: github.event_name == 'pull_request'
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
      - name: Let mesh create user namespaces, which unmodified programs need
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - uses: actions/download-artifact@v7
        with:
          name: mesh
          path: bin
      - name: Fuzz for five minutes, from this commit's seeds on
        env:
          COMMIT: ${{ github.event.pull_request.head.sha }}
        run: |
          set -euo pipefail
          chmod +x bin/mesh
          read -ra subject <<<"$SUBJECT"
          # When the shrinking takes longer than ten minutes more, mesh is asked to end and writes what it has.
          timeout --signal=INT 15m bin/mesh fuzz "${subject[@]}" --seeds "$COMMIT" --time 5min --out fuzz --junit fuzz/junit.xml
      - name: Upload the failures
        if: always()
        uses: actions/upload-artifact@v6
        with:
          name: fuzz
          path: fuzz
          if-no-files-found: ignore

  night:
    if: github.event_name != 'pull_request'
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 330
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v6
      - name: Let mesh create user namespaces, which unmodified programs need
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - uses: actions/download-artifact@v7
        with:
          name: mesh
          path: bin
      - name: Fuzz every fourth of the night's seeds
        run: |
          set -uo pipefail
          chmod +x bin/mesh
          read -ra subject <<<"$SUBJECT"
          status=0
          # The run's ID changes every night, and is the same for all shards and for a retry.
          first="$(echo "$GITHUB_SHA $GITHUB_RUN_ID" | sha256sum | cut -c1-40)"
          timeout --signal=INT 300m bin/mesh fuzz "${subject[@]}" --seeds "$first" --time "$NIGHT_TIME" \
            --shard ${{ matrix.shard }}/4 --out "fuzz/shard-${{ matrix.shard }}" || status=$?
          # The merge reports the verdicts, 1 and 3.
          [ "$status" -le 1 ] || [ "$status" -eq 3 ]
      - name: Keep the record and the failures
        if: always()
        uses: actions/upload-artifact@v6
        with:
          name: shard-${{ matrix.shard }}
          path: fuzz

  merge:
    if: always() && github.event_name != 'pull_request'
    needs: night
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - name: Let mesh create user namespaces, which unmodified programs need
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - uses: actions/download-artifact@v7
        with:
          name: mesh
          path: bin
      - uses: actions/download-artifact@v7
        with:
          pattern: shard-*
          path: fuzz
          merge-multiple: true
      - name: What earlier nights found
        uses: actions/cache/restore@v5
        with:
          path: found
          key: found-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: found-
      - name: Replay what earlier nights found, and drop what is fixed
        run: |
          set -uo pipefail
          chmod +x bin/mesh
          mkdir -p found
          failed=0
          for file in found/*.mesh; do
            [ -e "$file" ] || continue
            if [ -e "scenarios/regressions/${file#found/}" ] || bin/mesh replay "$file"; then
              rm "$file"
            else
              echo "::error::$file from an earlier night does not hold"
              failed=1
            fi
          done
          exit $failed
      - name: Merge
        if: always()
        run: |
          set -uo pipefail
          status=0
          bin/mesh fuzz merge fuzz --out merged --junit merged/junit.xml || status=$?
          for folder in merged/*/; do
            # A failure that was not shrunk has only its scenario.
            files=("$folder"shrunk*.mesh)
            [ -e "${files[0]}" ] || files=("$folder"scenario.mesh)
            for file in "${files[@]}"; do
              [ -e "$file" ] || continue
              # Two bugs can have one signature, so the name also depends on the content.
              cp "$file" "found/$(basename "$folder")-$(sha256sum <"$file" | cut -c1-8).mesh"
            done
          done
          exit $status
      - name: Keep what was found for the next night
        if: always()
        uses: actions/cache/save@v5
        with:
          path: found
          key: found-${{ github.run_id }}-${{ github.run_attempt }}
      - name: Upload the merged campaign and the open failures
        if: always()
        uses: actions/upload-artifact@v6
        with:
          name: night
          path: |
            merged
            found
          if-no-files-found: ignore
