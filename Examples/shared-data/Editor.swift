import MeshCore
import MeshRuntime

/// A collaborative editor in which two users edit one text concurrently, one of them offline.
enum Editor {
    /// One user's editor window.
    struct Window {
        let draft: SharedStream
        /// The text on the screen.
        var shown = Channel.Content.empty.text

        var text: String { String(decoding: shown.elements, as: UTF8.self) }

        /// Replaces a word in the displayed text, which may lag behind the shared text.
        mutating func replace(_ old: String, by new: String) async throws {
            shown = try await draft.revise(shown, to: Bytes(text.replacing(old, with: new)))
        }

        /// Displays incoming edits until the text ends with `end`.
        mutating func refresh(until end: String) async {
            for await text in draft.updates(Channel.Text.self) {
                shown = text
                if self.text.hasSuffix(end) { return }
            }
        }
    }

    static func run() async throws {
        let nodes = try await SharedData.nodes(2)
        var windows = nodes.map { Window(draft: $0.channel("story").stream("first page")) }
        try await windows[0].draft.edit(.type("The cat sits on the mat.", at: 0))
        for index in windows.indices { await windows[index].refresh(until: "mat.") }

        print("dee goes offline, and both keep editing")
        try await nodes[0].channel("story").pause()
        try await windows[0].replace("cat", by: "old cat")
        try await windows[0].replace("mat.", by: "mat. It snores.")
        try await windows[1].replace("sits on the mat", by: "sleeps on the sofa")
        for (name, window) in zip(["dee", "eli"], windows) { print("  \(name) sees: \(window.text)") }

        try await nodes[0].channel("story").resume()
        print("dee is back online")
        for index in windows.indices { await windows[index].refresh(until: "sofa. It snores.") }
        print("  \(windows[0].text)")
        print(windows[0].text == windows[1].text ? "both see the same text" : "THE TEXTS DIFFER")
        for node in nodes { await node.stop() }
    }
}
