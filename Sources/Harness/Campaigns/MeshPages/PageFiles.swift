import CPages

/// The files of the browser pages, which `Sources/System/CPages` embeds in the executable.
package enum PageFiles {
    /// A file's bytes by its path, such as `diagram/diagram.js`.
    package static func bytes(_ name: String) -> [UInt8]? {
        var index = 0
        while true {
            let file = unsafe page_file_at(index)
            guard let fileName = unsafe file.name else { return nil }
            if unsafe String(cString: fileName) == name {
                return unsafe Array(UnsafeBufferPointer(start: file.bytes, count: file.count))
            }
            index += 1
        }
    }

    /// Returns the relative path and contents of every file under a directory.
    package static func files(_ folder: String) -> [(path: String, text: String)] {
        var names: [String] = []
        while let fileName = unsafe page_file_at(names.count).name { names.append(unsafe String(cString: fileName)) }
        return names.filter { $0.hasPrefix(folder + "/") }.map { (String($0.dropFirst(folder.count + 1)), text($0)) }
    }

    package static func text(_ name: String) -> String {
        guard let bytes = bytes(name) else {
            fatalError("\(name) is not an embedded file: see Sources/System/CPages/CPages.c")
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Bundles a module and its imports into one script, because browsers do not load modules from `file:` URLs.
    ///
    /// Each module becomes a function that returns its exports. Each import must be on its own line.
    package static func script(_ name: String) -> String {
        var modules: [String] = []
        var text = ""
        add(name, to: &text, &modules)
        return text
    }

    private static func add(_ name: String, to text: inout String, _ modules: inout [String]) {
        guard !modules.contains(name) else { return }
        var lines: [String] = []
        var exports: [String] = []
        for line in self.text(name).split(separator: "\n", omittingEmptySubsequences: false) {
            if line.hasPrefix("import "), let path = line.split(separator: "\"").dropFirst().first {
                let module = resolved(String(path), from: name)
                add(module, to: &text, &modules)
                let names = line.dropFirst("import ".count).prefix { $0 != "}" }
                lines.append("const \(names)} = module\(modules.firstIndex(of: module) ?? 0);")
            } else if line.hasPrefix("export ") {
                let words = line.split { !$0.isLetter && !$0.isNumber && $0 != "_" }
                exports.append(String(words[words[1] == "async" ? 3 : 2]))
                lines.append(String(line.dropFirst("export ".count)))
            } else {
                lines.append(String(line))
            }
        }
        text += "// \(name)\nconst module\(modules.count) = (() => {\n" + lines.joined(separator: "\n")
        text += "return { \(exports.joined(separator: ", ")) };\n})();\n"
        modules.append(name)
    }

    /// Resolves an import path relative to the importing module.
    private static func resolved(_ path: String, from importer: String) -> String {
        var parts = importer.split(separator: "/").dropLast().map(String.init)
        for part in path.split(separator: "/") where part != "." {
            if part == ".." { _ = parts.popLast() } else { parts.append(String(part)) }
        }
        return parts.joined(separator: "/")
    }
}
