import MeshCore

/// A line and a UTF-16 offset within it, both counted from 0.
///
/// The types in this file follow the Language Server Protocol 3.17, and write their members in alphabetical order.
struct EditorPosition {
    var line: Int
    var character: Int

    var json: JSON { ["character": .int(character), "line": .int(line)] }
}

extension EditorPosition {
    init?(_ json: JSON?) {
        guard let line = json?["line"]?.int, let character = json?["character"]?.int, line >= 0, character >= 0 else {
            return nil
        }
        self.init(line: line, character: character)
    }
}

struct EditorRange {
    var start: EditorPosition
    var end: EditorPosition

    var json: JSON { ["end": end.json, "start": start.json] }
}

extension EditorRange {
    init?(_ json: JSON?) {
        guard let start = EditorPosition(json?["start"]), let end = EditorPosition(json?["end"]) else { return nil }
        self.init(start: start, end: end)
    }
}

struct Diagnostic {
    enum Severity: Int {
        case error = 1
        case warning
    }

    var range: EditorRange
    var severity: Severity
    var message: String

    var json: JSON {
        [
            "message": .text(message), "range": range.json, "severity": .int(severity.rawValue),
            "source": .text(CommandLineTool.current.name),
        ]
    }
}

struct TextEdit {
    var range: EditorRange
    var newText: String

    var json: JSON { ["newText": .text(newText), "range": range.json] }
}

struct CompletionItem {
    var label: String
    /// A description of the keyword.
    var detail: String?
    /// Preserves the order of the list.
    var sortText: String
    var textEdit: TextEdit

    var json: JSON {
        var json: JSON = [:]
        json.add("detail", detail.map { .text($0) })
        // 14 is `CompletionItemKind.Keyword`.
        json += ["kind": .int(14), "label": .text(label), "sortText": .text(sortText), "textEdit": textEdit.json]
        return json
    }
}

/// A quick fix for one diagnostic.
struct CodeAction {
    var title: String
    var diagnostic: Diagnostic
    var uri: String
    var edit: TextEdit

    var json: JSON {
        [
            "diagnostics": .list([diagnostic.json]), "edit": ["changes": [uri: .list([edit.json])]],
            "isPreferred": .flag(true), "kind": "quickfix", "title": .text(title),
        ]
    }
}
