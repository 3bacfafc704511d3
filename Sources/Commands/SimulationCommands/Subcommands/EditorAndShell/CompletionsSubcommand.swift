/// `mesh completions`: prints a shell script that completes subcommands and options.
enum CompletionsSubcommand {
    static let definition = Subcommand(
        name: "completions",
        group: .editorAndShell,
        summary: "print a completion script for a shell",
        operands: "bash|zsh|fish",
        options: [],
        details: """
            The script completes every command and option.
            """,
        exitStatuses: [
            .success: "the script was printed",
            .usage: "invalid arguments",
        ],
        examples: [
            ("source <(mesh completions bash)", "in ~/.bashrc"),
            ("mesh completions fish > ~/.config/fish/completions/mesh.fish", "for fish"),
            ("mesh completions zsh > \"${fpath[1]}/_mesh\"", "for zsh"),
        ],
        operandKind: .word(["bash", "zsh", "fish"]),
        run: { try run($0) })

    static func run(_ arguments: Arguments) throws -> ExitStatus {
        guard arguments.operands.count == 1 else {
            throw UsageError("\"mesh completions\" needs the name of a shell: bash, zsh or fish")
        }
        switch arguments.operands[0] {
        case "bash": Terminal.print(bash)
        case "zsh": Terminal.print(zsh)
        case "fish": Terminal.print(fish)
        case let other:
            throw UsageError(
                "there is no completion script for \"\(other)\"",
                hint: Suggestion.text(for: other, among: ["bash", "zsh", "fish"]) ?? "choose bash, zsh or fish")
        }
        return .success
    }

    /// The name of the executable.
    private static var name: String { CommandLineTool.current.name }

    private static var names: String { Subcommand.all.map { $0.name }.joined(separator: " ") }

    static var bash: String {
        var cases = ""
        var words = ""
        for subcommand in Subcommand.all {
            switch subcommand.operandKind {
            case .scenarios: break
            case .files(let ending):
                words +=
                    "            \(subcommand.name)) compgen -d -- \"$word\"; "
                    + "compgen -f -X '!*.\(ending)' -- \"$word\" ;;\n"
            case .word(let list):
                words += "            \(subcommand.name)) compgen -W \"\(joined(list))\" -- \"$word\" ;;\n"
            case .wordAndFiles(let list):
                words +=
                    "            \(subcommand.name)) compgen -W \"\(joined(list))\" -- \"$word\"; "
                    + "compgen -f -- \"$word\" ;;\n"
            }
            let options = (subcommand.options.map { $0.name } + ["--help"]).joined(separator: " ")
            cases += "        \(subcommand.name)) options=\"\(options)\" ;;\n"
        }
        return """
            _\(name)_candidates() {
                local word="${COMP_WORDS[COMP_CWORD]//\\\\/}" options=""
                if [ "$COMP_CWORD" -eq 1 ]; then
                    compgen -W "\(names) --help --version" -- "$word"
                    return
                fi
                case "${COMP_WORDS[1]}" in
            \(cases)    esac
                case "$word" in
                    -*) compgen -W "$options" -- "$word" ;;
                    *) case "${COMP_WORDS[1]}" in
            \(words)            *) compgen -d -- "$word"; compgen -f -X '!*.mesh' -- "$word" ;;
                       esac ;;
                esac
            }
            _\(name)() {
                local candidate
                COMPREPLY=()
                while IFS= read -r candidate; do COMPREPLY+=("$candidate"); done <<<"$(_\(name)_candidates)"
                [ -n "${COMPREPLY[0]}" ] || COMPREPLY=()
            }
            complete -o filenames -F _\(name) \(name)
            """
    }

    static var zsh: String {
        var cases = ""
        for subcommand in Subcommand.all {
            var specs: [String] = []
            for option in subcommand.options {
                let isPath = ["FILE", "FOLDER", "OUT"].contains { option.value?.hasPrefix($0) == true }
                let value = option.value.map { ":\($0.replacing(":", with: " ")):\(isPath ? "_files" : "")" } ?? ""
                specs.append("'\(option.name)[\(quoted(option.summary))]\(value)'")
            }
            let operand =
                switch subcommand.operandKind {
                case .scenarios: "'*:scenario:_files -g \"*.mesh(-.) *(-/)\"'"
                case .files(let ending): "'*:file:_files -g \"*.\(ending)(-.) *(-/)\"'"
                case .word(let list): "'1:word:(\(joined(list)))'"
                case .wordAndFiles(let list): "'1:word:(\(joined(list)))' '*:file:_files'"
                }
            cases += "        \(subcommand.name)) _arguments \((specs + [operand]).joined(separator: " ")) ;;\n"
        }
        let subcommands = Subcommand.all.map { "'\($0.name):\(quoted($0.summary))'" }.joined(separator: " ")
        return """
            #compdef \(name)
            _\(name)() {
                local -a subcommands
                subcommands=(\(subcommands))
                if (( CURRENT == 2 )); then
                    _describe command subcommands
                    return
                fi
                local subcommand="$words[2]"
                shift words
                (( CURRENT-- ))
                case "$subcommand" in
            \(cases)    esac
            }
            _\(name) "$@"
            """
    }

    static var fish: String {
        var lines = ["complete -c \(name) -f"]
        for subcommand in Subcommand.all {
            lines.append(
                "complete -c \(name) -n __fish_use_subcommand -a \(subcommand.name) -d '\(quoted(subcommand.summary))'")
            let condition = "'__fish_seen_subcommand_from \(subcommand.name)'"
            for option in subcommand.options {
                let flag = option.name.dropFirst(2) + (option.value == nil ? "" : " -r")
                lines.append("complete -c \(name) -n \(condition) -l \(flag) -d '\(quoted(option.summary))'")
            }
            switch subcommand.operandKind {
            case .scenarios: lines.append("complete -c \(name) -n \(condition) -a '(__fish_complete_suffix .mesh)'")
            case .files(let ending):
                lines.append("complete -c \(name) -n \(condition) -a '(__fish_complete_suffix .\(ending))'")
            case .word(let list): lines.append("complete -c \(name) -n \(condition) -a '\(joined(list))'")
            case .wordAndFiles(let list): lines.append("complete -c \(name) -n \(condition) -F -a '\(joined(list))'")
            }
        }
        return lines.joined(separator: "\n")
    }

    private static func joined(_ words: [String]) -> String { words.joined(separator: " ") }

    private static func quoted(_ text: String) -> String { text.replacing("'", with: "’") }
}
