# Helpers for the comparison scripts. Sourcing this file changes to the root of the repository.
# shellcheck shell=bash
set -euo pipefail
script=$(realpath "$0")
caller=$PWD
cd "$(dirname "$script")/../../.."

# Prints the script's header comment, up to the first empty line.
usage() { sed -n '2,/^$/s/^# \{0,1\}//p' "$script"; }

# wrong TEXT: reports a usage error and exits with status 2.
wrong() {
    echo "${script#"$PWD/"}: $1 (see --help)" >&2
    exit 2
}

# number "$@": the positive number that follows the option $1.
number() {
    [[ "${2:-}" =~ ^[1-9][0-9]{0,11}$ ]] || wrong "$1 requires a positive number"
    echo "$2"
}

# path FILE: resolves a path relative to the caller's working directory.
path() { (cd "$caller" && realpath "$1"); }

# packages COMMAND-OR-FILE PACKAGE ...: installs each Debian package whose command or file is missing; requires root.
packages() {
    local missing=()
    while [ $# -gt 0 ]; do
        command -v "$1" >/dev/null || [ -e "$1" ] || missing+=("$2")
        shift 2
    done
    [ "${#missing[@]}" -gt 0 ] || return 0
    if [ "$(id -u)" -ne 0 ] || ! command -v apt-get >/dev/null; then
        echo "missing: ${missing[*]}; on Debian: sudo apt-get install ${missing[*]}" >&2
        exit 1
    fi
    echo "installing ${missing[*]}" >&2
    apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "${missing[@]}" >/dev/null
}

# The build folder for the drivers, which Git ignores.
out=$PWD/.build/peers

# debian_go NAME FILE: builds a Go program using only Debian's packages.
debian_go() {
    mkdir -p "$out"
    GO111MODULE=off GOPATH=/usr/share/gocode GOFLAGS='' GOCACHE="$out/go-cache" go build -o "$out/$1" "./$2"
}

# benchmark PRODUCT: builds a program of Benchmarks/Package.swift as .build/release/PRODUCT.
benchmark() { scripts/build/build-nested Benchmarks --product "$1" >&2; }

# version PACKAGE: the version of an installed Debian package.
version() { dpkg-query -W -f '${Version}' "$1" 2>/dev/null || echo '?'; }

# Prints the CPU model, the number of cores, the load and the Swift version.
machine() {
    echo "$(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1), $(nproc) processors," \
        "load $(cut -d' ' -f1 /proc/loadavg), $(swift --version 2>/dev/null | grep -o 'Swift version [0-9.]*' | head -n 1)"
}
