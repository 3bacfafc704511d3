import Foundation

/// Recognises input files, so that no output replaces one.
extension Files {
    /// Whether a regular file begins with a signature.
    static func begins(_ path: String, with signature: String) -> Bool {
        // Reading from a pipe would take away the start of its content.
        let file = URL(fileURLWithPath: path).resolvingSymlinksInPath()
        let type = try? FileManager.default.attributesOfItem(atPath: file.path)[.type] as? FileAttributeType
        guard type == .typeRegular, let handle = FileHandle(forReadingAtPath: path) else { return false }
        defer { try? handle.close() }
        return (try? handle.read(upToCount: signature.utf8.count)) == Data(signature.utf8)
    }

    /// Refuses to write a trace or a page over a recording or a scenario, as happens when its name is left out.
    static func protectInput(from option: String, in arguments: Arguments) throws {
        guard let path = arguments.value(option), path != "-" else { return }
        let isRecording = TabRecording.isAt(path) || begins(path, with: "mesh rec")
        guard isRecording || path.hasSuffix(".mesh") && exists(path) else { return }
        throw UsageError(
            "\(option) would replace the \(isRecording ? "recording" : "scenario") \(path)",
            hint: "write the name of the output file after \(option)")
    }
}
