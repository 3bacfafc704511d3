import MeshCore
import MeshCryptography
import MeshRoom
import MeshTab
import RoomReplay
import RoomSimulation
import Scenarios
import Simulator
import Testing

@Suite("The replay of tabs' recordings")
struct ReplayTests {
    private typealias Host = TestHost<Tab.AllServices>

    private static func host(_ index: Int, stored: [Bytes] = [], seconds: Int64 = 1_000) -> Host {
        Host(stored: stored, seconds: seconds, key: TestRoom.key(index), signalling: "manual", hasMedia: true)
    }

    private static func bytes(of tab: Host) -> Bytes { tab.call("recording")?.content ?? Bytes() }

    /// Two writers that edit, send and renegotiate; the second one's clock is ahead by `skew` microseconds.
    private static func record(skew: Int64 = 0) -> [Bytes] {
        let second = host(1)
        second.skew = skew
        let pair = TestPair(host(0), second)
        for tab in pair.tabs { _ = tab.watch("text") }
        for tab in pair.tabs {
            tab.edit("type", .integer(0), .word("needle"))
            // The message needs several pieces, and is sent twice.
            for _ in 0..<2 { tab.call("send", .field("data", .bytes(Bytes([UInt8](repeating: 7, count: 17_000))))) }
            pair.settle()
        }
        pair.changeMedia()
        return pair.tabs.map { bytes(of: $0) }
    }

    private static let writers: [Bytes] = record()

    private func replayed(_ files: [Bytes], defect: RoomReplay.Defect? = nil) throws -> RoomReplay {
        var replay = try RoomReplay(try files.map { try #require(TabRecording($0)) }, defect: defect)
        while replay.step() {}
        return replay
    }

    /// Expects that all steps have the recorded outputs and break nothing, and returns the properties that were tested.
    private func held(_ files: [Bytes]) throws -> [String] {
        let replay = try replayed(files)
        let (divergence, violation, stepCount) = (replay.divergence, replay.violation, replay.stepCount)
        #expect(divergence == nil && violation == nil)
        #expect(stepCount == files.compactMap { TabRecording($0)?.stepCount }.reduce(0, +))
        return replay.properties.filter { $0.untestedReason == nil }.map {
            "\($0.property)".replacing("room-", with: "")
        }
    }

    @Test("Two tabs test more properties than one, also if their clocks differ", arguments: [0, 900_000, -900_000])
    func together(skew: Int64) throws {
        let files = skew == 0 ? Self.writers : Self.record(skew: skew)
        #expect(try held([files[0]]) == ["admission", "offers", "durability"])
        #expect(try held(files) == ["admission", "offers", "durability", "messages", "convergence"])
    }

    @Test("No message is reported whose sending is missing from a recording", arguments: 1...5)
    func shortSender(sixths: Int) throws {
        let (first, second) = (Self.writers[0], Self.writers[1])
        #expect(try held([first.part(0..<first.count * sixths / 6), second]).contains("admission"))
    }

    @Test("The recordings before and after a reload are compared, and edits without an effect break nothing")
    func reload() throws {
        let tab = Self.host(0)
        _ = tab.watch("log")
        for _ in 0..<2 {
            tab.edit("append", .word("entry"))
            tab.edit("erase", .integer(0), .integer(0))
            tab.edit("remove", .word("absent"))
            tab.edit("type", .integer(0), .word(""))
            tab.edit("clear", .word("absent"))
            tab.call("state.set", .field("key", .word("absent")))
            tab.call("state.set", .field("key", .word("k")), .field("value", .word("v")))
        }
        let next = Self.host(0, stored: tab.stored, seconds: 1_010)
        _ = next.watch("log")
        let (before, after) = (Self.bytes(of: tab), Self.bytes(of: next))
        #expect(try held([after, before]) == ["durability", "convergence"])
        #expect(throws: RoomReplay.Mismatch.overlapping(0, 1)) { _ = try replayed([before, Self.bytes(of: tab)]) }
    }

    @Test("The services of the whole build replay, as does the small build")
    func builds() throws {
        let (whole, small) = (Host(), TestHost<Tab.NoServices>())
        whole.welcome().call("recording")
        whole.call("storage.create")
        whole.call("vault.put", .field("name", .word("n")), .field("value", .word("v")))
        small.edit("add", .integer(1))
        #expect(try held([Self.bytes(of: whole)]) == [])
        #expect(try held([try #require(small.call("recording")?.content)]) == ["durability"])
    }

    @Test("Altered, truncated and foreign files are noticed, and so are recordings of different rooms")
    func badFiles() throws {
        let bytes = Self.writers[1]
        let count = try #require(TabRecording(bytes)).stepCount
        #expect(TabRecording(bytes.part(0..<bytes.count - 1))?.damage == .truncated(step: count))
        #expect(TabRecording(Bytes(bytes.storage + [1, 0xff, 0, 0, 0, 0]))?.damage == .malformed(step: count + 1))
        #expect(TabRecording("mesh rec") == nil && TabRecording("mesh tab 1\u{1}") == nil)
        var altered = bytes
        altered.storage[try #require(bytes.storage.firstRange(of: Array("needle".utf8))).lowerBound] ^= 1
        let replay = try replayed([Self.writers[0], altered])
        let (divergence, violation) = (replay.divergence, replay.violation)
        #expect(divergence?.recording == 1 && violation == nil)
        let stranger = Self.bytes(of: Host(secretKey: TestRoom.key(7)))
        #expect(throws: RoomReplay.Mismatch.differentRooms(0, 1)) { _ = try replayed([bytes, stranger]) }
    }

    private static func defect(_ name: String) -> RoomReplay.Defect {
        { outputs in
            outputs.flatMap { item -> [CBOR] in
                let (kind, value) = (item[at: 0].isWord("event") ? item[at: 1] : item[at: 0], item[at: 2])
                let second = CBOR(Room.id(of: TestRoom.key(1)))
                switch (name, "\(kind)") {
                case ("skips verification", "verify"): return []
                case ("repeats offers", "rtc.offer"), ("repeats messages", "message"): return [item, item]
                case ("forges senders", "message"):
                    let fields: [CBOR.Field] = [.field("from", .word("n7")), .field("data", value["data"])]
                    return [.item("event", [kind, .object(fields)])]
                case ("hears readers", "peers"):
                    return [
                        .item(
                            "event", [kind, .list([.object([.field("id", second), .field("role", .word("reader"))])])])
                    ]
                case ("confirms early", "sign"): return [item] + (0..<20).map { .item("done", [.integer($0), .null]) }
                case ("shows edits twice", "value") where outputs.contains { $0[at: 0].isWord("sign") }:
                    return [.item("value", [item[at: 1], .list([value, value])])]
                case _: return [item]
                }
            }
        }
    }

    @Test(
        "The checker reports each defect, with evidence that the diagram shows",
        arguments: [
            ("skips verification", "admission"), ("hears readers", "rights"), ("repeats offers", "offers"),
            ("confirms early", "durability"), ("repeats messages", "messages"), ("forges senders", "messages"),
            ("shows edits twice", "convergence"),
        ])
    func defects(name: String, property: String) throws {
        var replay = try RoomReplay(Self.writers.compactMap { TabRecording($0) }, defect: Self.defect(name))
        let (records, eventCount) = replay.diagram(title: "", from: nil, eventLimit: .max)
        let found = replay.violation
        let violation = try #require(found)
        #expect(violation.property.description == "room-\(property)")
        #expect(violation.evidence.last?.event == UInt64(eventCount) && violation.evidence[0].node.rawValue <= 2)
        #expect(records.contains { if case .violation = $0 { true } else { false } })
    }

    @Test("The diagram joins every arrival to its send, and a limit keeps the last events or the first from a time")
    func diagram() throws {
        func draw(from start: Instant? = nil, limit: Int) throws -> (earlier: UInt64, count: Int, lines: [Substring]) {
            var replay = try RoomReplay(Self.writers.compactMap { TabRecording($0) })
            let (records, count) = replay.diagram(title: "", from: start, eventLimit: limit)
            let earlier: UInt64 = if case .run(let header) = records[0] { header.event } else { .max }
            return (earlier, count, String(decoding: Diagram.text(records), as: UTF8.self).split(separator: "\n"))
        }
        let whole = try draw(limit: .max)
        let (sends, arrivals) = (
            whole.lines.count { $0.hasPrefix("[\"m\"") }, whole.lines.count { $0.hasPrefix("[\"r\"") }
        )
        #expect(sends > 10 && arrivals == sends && whole.earlier == 0)
        let (tail, head) = (try draw(limit: 10), try draw(from: .zero, limit: 10))
        #expect(tail.count == 10 && tail.earlier == UInt64(whole.count - 10) && head.count == 10 && head.earlier == 0)
    }

    @Test("The diagram shows a message as lost only if its receiver is recorded for long enough", arguments: [1, 12])
    func loss(ticks: Int) throws {
        let pair = TestPair(Self.host(0), Self.host(1))
        pair.tabs[0].call("send", .field("data", .word("lost")))
        pair.tabs[1].advance(ticks: ticks)
        var replay = try RoomReplay(pair.tabs.compactMap { TabRecording(Self.bytes(of: $0)) })
        let records = replay.diagram(title: "", from: nil, eventLimit: .max).records
        #expect(records.count { if case .lost = $0 { true } else { false } } == (ticks == 1 ? 0 : 1))
    }
}
