import MeshCore

/// The file `problems`, which holds the problems that last until an operator acknowledges them.
///
/// Layout: magic, version (1), each problem's kind, subject, text and time, CRC-32C (4).
struct ProblemFile {
    private static let magic: [UInt8] = Array("meshprb".utf8)
    private static let version: UInt8 = 1

    let path: String

    init(in folder: String) { path = "\(folder)/problems" }

    /// Returns no problems if the file does not exist.
    func read() throws(FileError) -> [Mesh.Problem] {
        guard let content = try WholeFile.read(path) else { return [] }
        let damaged = FileError.explained("\(path) is damaged")
        var checksum = WireReader(Array(content.suffix(4)))
        guard content.count > Self.magic.count + 4, content.starts(with: Self.magic),
            (try? checksum.fixed32()) == Checksum.crc32c(content, count: content.count - 4)
        else { throw damaged }
        guard content[Self.magic.count] == Self.version else { throw .newer(path) }
        var reader = WireReader(Array(content.dropFirst(Self.magic.count + 1).dropLast(4)))
        func next() -> String? {
            (try? reader.bytes(limit: content.count)).map { String(decoding: $0.slice, as: UTF8.self) }
        }
        var problems: [Mesh.Problem] = []
        while reader.remaining > 0 {
            guard let kind = next(), let subject = next(), let text = next(), let time = try? reader.signed() else {
                throw damaged
            }
            problems.append(
                Mesh.Problem(
                    kind: .init(kind), subject: subject, severity: .warning, text: text,
                    since: Instant(nanoseconds: time)))
        }
        return problems
    }

    func write(_ problems: [Mesh.Problem]) throws(FileError) {
        var writer = WireWriter(appendingTo: Self.magic + [Self.version])
        for problem in problems {
            for text in [problem.kind.name, problem.subject, problem.text] { writer.bytes(Bytes(text)) }
            writer.signed(problem.since.nanoseconds)
        }
        writer.fixed32(Checksum.crc32c(writer.bytes))
        try WholeFile.replace(path, with: writer.take())
    }
}
