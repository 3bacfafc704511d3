# shellcheck shell=bash
# Extracts and compiles the Swift listings of the manual, for check-snippets and Tests/Stored. Source it in the root of
# the repository.

# split_page PAGE PREFIX: writes the programs of a page to PREFIX.1.swift and so on, and what they must
# print to PREFIX.1.output.
# Prose is replaced by empty lines, so that the compiler's line numbers are those of the page.
split_page() {
    awk -v page="$1" -v out="$2" '
        function refuse(reason) { printf "%s:%d: error: %s\n", page, NR, reason > "/dev/stderr"; failed = 1 }
        BEGIN { program = 1 }
        part == "hidden" && /-->/ { part = ""; next }
        part != "" && /^ *```+ *$/ { part = ""; next }
        part == "output" { print > (out "." program ".output"); next }
        part != "" { if (part != "skipped") { line[program, NR] = $0; used[program] = 1 }; next }
        /^<!-- swift$/ { part = "hidden"; next }
        /^<!-- swift: another program -->$/ { program++; next }
        /^<!-- swift: not compiled, because .+ -->$/ { skips = 1; next }
        /^<!-- swift: output -->$/ { prints = 1; next }
        prints && /^```/ { part = "output"; prints = 0; next }
        /^<!-- *swift/ { refuse("no such comment for scripts/checks/check-snippets; its first lines list them"); next }
        /^ *```+ *swift/ { part = skips ? "skipped" : "shown"; skips = 0; next }
        END {
            if (part != "" || prints) refuse("a Swift block or comment does not end")
            for (p = 1; p <= program; p++) if (used[p]) {
                file = out "." p ".swift"
                for (n = 1; n <= NR; n++) print line[p, n] > file
                close(file)
            }
            exit failed
        }' "$1"
}

# use_modules MODULES SCRATCH: sets the compiler's options for the modules of a build.
use_modules() {
    local modules toolchain folder system="$PWD/Sources/System"
    modules="$(realpath -e "$1")" || return
    toolchain="$(swiftc -print-target-info | sed -n 's/^ *"runtimeResourcePath": "\(.*\)",*/\1/p')"
    swift_options=(
        -swift-version 6 -warnings-as-errors -I "$modules"
        # For listings that are a Package.swift.
        -I "$toolchain/pm/ManifestAPI" -package-description-version 6.2.0
    )
    while read -r folder; do
        swift_options+=(-I "$folder")
    done < <(find "$system" -name module.modulemap -printf '%h\n')
    mkdir -p "$2/CPages"
    echo "module CPages { header \"$system/CPages/include/CPages.h\" }" >"$2/CPages/module.modulemap"
    swift_options+=(-I "$2/CPages")
    compiled="$PWD/.build/compiled-listings/$({
        cat "${BASH_SOURCE[0]}"
        find "$modules" -name '*.swiftmodule' -printf '%p %s %T@\n' | sort
    } | sha256sum | cut -c 1-32)"
    mkdir -p "$compiled"
}

# compile_listing FILE OPTION...
compile_listing() {
    local form=()
    if grep -q '^@main' "$1"; then form=(-parse-as-library); fi
    swiftc "${swift_options[@]}" "${form[@]}" "$@"
}

# link_listing FILE PROGRAM BUILD: links a listing with the objects of the command, without its main function.
link_listing() {
    grep -v '/mesh\.build/' "$3/mesh.product/Objects.LinkFileList" >"$2.objects" &&
        compile_listing "$1" -module-name listing -o "$2" "@$2.objects" -Xlinker --strip-debug
}

# check_listing FILE: the listing compiles. Most released listings are still in the manual, so one that has compiled
# against the same modules is not compiled again.
check_listing() {
    local mark
    mark="$compiled/$(sed '/^$/d' "$1" | sha256sum | cut -c 1-32)"
    [ ! -e "$mark" ] || return 0
    # -typecheck is not enough: returns, initialisation and ownership are checked in later phases.
    compile_listing "$1" -emit-sil -o /dev/null && touch "$mark"
}
