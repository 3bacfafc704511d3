# Package.swift must name mesh by a path inside this repository or by URL; the runner has no other checkout.
name: test

on: [push, pull_request]

jobs:
  test:
    runs-on: ubuntu-latest
    container: swift:6.3-bookworm
    steps:
      - uses: actions/checkout@v6
      - run: swift test
