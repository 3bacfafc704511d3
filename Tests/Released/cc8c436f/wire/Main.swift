import Foundation
import MeshBFT
import MeshCore
import MeshDHT
import MeshOverlay
import MeshRoom
import MeshRuntime
import MeshSignalling
import MeshVault

func contentOfFile(_ path: String) throws -> [UInt8] { Array(try Data(contentsOf: URL(fileURLWithPath: path))) }

/// Prints the messages, from the files that the nodes have captured; it compiles only with commit cc8c436f.
@main enum Main {
    static func main() throws {
        var samples = Samples()
        for path in CommandLine.arguments.dropFirst() { samples.add(captured: try contentOfFile(path)) }
        try samples.addRareMessages()

        // Of the messages with the same cases, keeps the short one whose fields differ most.
        var kept: [String: (rank: Int, line: String)] = [:]
        for (layer, bytes) in samples.all {
            let message = try ReleasedMessage(bytes, in: layer)
            guard message.encoded == bytes else { fatalError("written differently: \(message.values)") }
            var seen: Set<String> = []
            let cases = message.values.filter { ($0.hasPrefix(".") || $0 == "nil") && seen.insert($0).inserted }
            let service = layer == .link && cases[0] == ".custom" ? "\(bytes[5]) \(bytes[5] == 83 ? bytes[6] : 0)" : ""
            let shape = "\(layer) \(cases[..<min(1, cases.count)]) \(service) \(cases)"
            let rank = 16 * min(Set(message.values).count, 24) - bytes.count / 4
            guard kept[shape].map({ $0.rank < rank }) ?? true else { continue }
            kept[shape] = (rank, "\(layer) \(Bytes(bytes).hexadecimalText) \(message.values.joined(separator: " "))")
        }
        for (_, message) in kept.sorted(by: { $0.key < $1.key }) { print(message.line) }
        requireEveryKind(in: samples)
    }

    private static func requireEveryKind(in samples: Samples) {
        func require(_ name: String, _ count: Int, _ kinds: [UInt8]) {
            guard Set(kinds).count == count else { fatalError("\(name) has only the kinds \(Set(kinds).sorted())") }
        }
        func tags(after prefix: [UInt8]) -> [UInt8] {
            frames.filter { $0.starts(with: prefix) }.map { $0[prefix.count] }
        }
        let frames = samples.all.filter { $0.layer == .link }.map { Array($0.bytes.dropFirst(4)) }
        require("a link", (0...255).compactMap(LinkFrame.Kind.init).count, tags(after: []))
        require("the overlay", Overlay.Message.kinds.count, tags(after: [11]))
        require("the DHT", DHT.Message.kinds.count, tags(after: [7] + "SD".utf8))
        require("the vault", Vault.Message.kinds.count, tags(after: [7] + "SV".utf8))
        require("BFT", BFT.Message.kinds.count, tags(after: [7] + "SB".utf8))
        let packets = frames.filter { $0[0] == 7 }.compactMap { ChannelPacket(content: Array($0.dropFirst())) }
        require(
            "a channel", Channel.Message.kinds.count,
            packets.compactMap { if case .message(_, let message) = $0 { message.kind.rawValue } else { nil } })
        let room = samples.all.filter { $0.layer == .room }.map(\.bytes)
        require("a data channel", (0...255).compactMap(Room.MessageTag.init).count, room.map { $0[0] })
        require("a room", (0...255).compactMap(Room.Frame.Kind.init).count, room.filter { $0[0] == 1 }.map { $0[1] })
    }
}
