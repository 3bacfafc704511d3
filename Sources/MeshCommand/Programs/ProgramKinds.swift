import MeshCore
import Synchronization

/// The kinds of the messages of programs: the `type` of each, which filters name as `program.TYPE`.
///
/// Their numbers depend on the order of appearance in this process. No digest and no decision contains one.
enum ProgramKinds {
    private static let known = Mutex<[Bytes]>(["message"])

    static var names: [Bytes] { known.withLock { $0 } }

    /// The first kind stands for messages without a `type` that a scenario can spell.
    static func kind(of message: Any) -> MessageKind {
        guard let type = (message as? [String: Any])?["type"] as? String, type.first?.isLetter == true,
            type.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "_-".contains($0)) })
        else { return MessageKind(0) }
        return kind(named: Bytes(type))
    }

    /// Names beyond the first 255 have the first kind as well.
    static func kind(named name: Bytes) -> MessageKind {
        known.withLock { known in
            if known.count <= UInt8.max, !known.contains(name) { known.append(name) }
            return MessageKind(UInt8(known.firstIndex(of: name) ?? 0))
        }
    }
}
