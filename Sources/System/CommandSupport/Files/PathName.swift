/// The parts of a path.
///
/// Foundation's `deletingLastPathComponent` on strings traps on Linux for a one-letter name.
package struct PathName {
    /// The folder as written; empty for a bare name, and "/" for a name in the root.
    package let folder: String
    package let name: String

    package init(_ path: String) {
        var text = path[...]
        while text.count > 1, text.last == "/" { text.removeLast() }
        guard let slash = text.lastIndex(of: "/") else {
            folder = ""
            name = String(text)
            return
        }
        name = String(text[text.index(after: slash)...])
        var above = text[..<slash]
        while above.last == "/" { above.removeLast() }
        folder = above.isEmpty ? "/" : String(above)
    }

    /// The file extension; empty if the name has no dot or only a leading one.
    package var suffix: String {
        guard let dot = name.lastIndex(of: "."), dot != name.startIndex else { return "" }
        return String(name[name.index(after: dot)...])
    }

    /// The folder as a path that can be opened.
    package var openFolder: String { folder.isEmpty ? "." : folder }
}
