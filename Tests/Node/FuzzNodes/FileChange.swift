import MeshCore

/// A change to a file or folder, stored as a record on the simulated node's disk.
///
/// Files have odd inode numbers and folders even ones; 0 is the root.
enum FileChange: Traceable, FieldListable, WireCodable {
    case write(file: Int, at: Int, Bytes)
    case resize(file: Int, Int)
    /// Unlinks `old`, links a file as `new`, or both atomically; an empty name omits that part.
    case name(folder: Int, old: Bytes, new: Bytes, file: Int)

    static var kinds: [StaticString] { ["write", "resize", "name"] }

    func list<Sink: FieldSink>(into sink: inout Sink) {
        switch self {
        case .write(let file, let offset, let bytes): sink.tag(0, file, offset, bytes)
        case .resize(let file, let size): sink.tag(1, file, size)
        case .name(let folder, let old, let new, let file): sink.tag(2, folder, old, new, file)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        let (tag, number) = try (reader.byte(), Int(reader.number()))
        switch tag {
        case 0: self = try .write(file: number, at: Int(reader.number()), reader.bytes(limit: 1 << 20))
        case 1: self = try .resize(file: number, Int(reader.number()))
        case 2:
            self = try .name(
                folder: number, old: reader.bytes(limit: 255), new: reader.bytes(limit: 255), file: Int(reader.number())
            )
        case _: throw .unknownTag(UInt64(tag))
        }
    }
}
