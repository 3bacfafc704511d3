      # Package.swift must name mesh by a path inside this repository or by URL; the runner has no other checkout.
      - uses: actions/checkout@v6
      - name: Build starter, which has the commands of mesh
        run: |
          set -euo pipefail
          swift build -c release --product starter --static-swift-stdlib
          cp .build/release/starter mesh
