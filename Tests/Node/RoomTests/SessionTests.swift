import MeshCore
import MeshCryptography
import MeshSignalling
import MeshTab
import RoomSimulation
import Testing

@Suite("A tab behind its boundary")
struct SessionTests {
    private typealias Whole = TestHost<Tab.AllServices>
    private typealias Small = TestHost<Tab.NoServices>

    /// Source: RFC 8949, appendix A.
    @Test("A connection that fails before its offer is answered has found no path, and has not opened")
    func failureWhileOffering() {
        let tab = TestHost<Tab.NoServices>(signalling: "manual")
        tab.call("signal.connect", .field("key", CBOR(TestRoom.key(1))))
        tab.step([.item("rtc.closed", [.integer(1), .word("")])])
        let problems = tab.items.filter { $0[at: 1].isWord("problem") }.map { $0[at: 2]["code"] }
        #expect(problems == [.word("no-path")])
    }

    @Test("CBOR has the encodings of its standard, and refuses what is cut short or unsupported")
    func encoding() throws {
        let vectors: [(CBOR, Bytes)] = [
            (.integer(23), "17"), (.integer(24), "1818"), (.integer(1_000), "1903e8"), (.integer(-1_000), "3903e7"),
            (.integer(1_000_000), "1a000f4240"), (.integer(1_000_000_000_000), "1b000000e8d4a51000"),
            (.flag(false), "f4"), (.null, "f6"), (.bytes(Bytes([1, 2, 3, 4])), "4401020304"),
            (.text("IETF"), "6449455446"),
            (
                .object([.field("a", .integer(1)), .field("b", .list([.integer(2), .integer(3)]))]),
                "a26161016162820203"
            ),
        ]
        for (value, text) in vectors {
            let bytes = try #require(Bytes(hexadecimal: text))
            #expect(Bytes(value.encoding) == bytes && CBOR(decoding: bytes) == value)
            #expect(CBOR(decoding: bytes.part(0..<bytes.count - 1)) == nil)
        }
        for text in ["f93c00", "9f01ff", "c11a514b67b0", "1bffffffffffffffff", "9bffffffffffffffff", "0000"] as [Bytes]
        {
            #expect(CBOR(decoding: try #require(Bytes(hexadecimal: text))) == nil)
        }
    }

    @Test("Every type of CRDT survives a reload")
    func reload() {
        let tab = Small()
        tab.edit("write", .word("a"))
        tab.edit("add", .integer(-3))
        tab.edit("insert", .word("b"))
        tab.edit("place", .integer(0), .list([.word("c"), .word("d")]))
        tab.edit("drop", .integer(0), .integer(1))
        tab.edit("type", .integer(0), .word("text"))
        tab.edit("append", .bytes(Bytes([UInt8](repeating: 7, count: 100_000))))
        let next = Small(stored: tab.stored)
        #expect(next.watch("register") == .list([.bytes("a")]) && next.watch("counter") == .integer(-3))
        #expect(next.watch("set") == .list([.bytes("b")]) && next.watch("list") == .list([.bytes("d")]))
        #expect(next.watch("text") == .bytes("text"))
        #expect(next.watch("log")?["entries"][at: 0]["value"].content?.count == 100_000)
    }

    @Test("An edit shows at once, but is confirmed only when it is stored; an error needs no disk")
    func durability() {
        let tab = Small()
        #expect(tab.watch("text") == .bytes(""))
        tab.isStalled = true
        #expect(tab.edit("type", .integer(0), .word("a")) == nil && tab.lastValue == .bytes("a"))
        #expect(tab.edit("type", .integer(5), .word("b")) == .word("bad-argument"))
        #expect(tab.edit("erase", .integer(-1), .integer(1)) == .word("bad-argument"))
    }

    @Test("A sync waits until the tab has found its peers, and fails if it does not in time")
    func sync() {
        let (tab, timeout) = (Small(), CBOR.Field.field("timeout", .integer(1_000)))
        #expect(tab.call("sync", timeout) == nil)
        tab.advance(ticks: 8)
        #expect(tab.replies == [.word("unavailable")])
        #expect(tab.call("sync", timeout) == nil && tab.welcome().replies.last == .list([]))
    }

    @Test("The small build compacts the database without losing what only the whole one can read")
    func builds() {
        let whole = Whole()
        #expect(whole.call("state.set", .field("key", .word("k")), .field("value", .word("v"))) == .null)
        let small = Small(stored: whole.stored)
        #expect(small.call("dht.get", .field("key", .word("k"))) == .word("unsupported"))
        for _ in 0..<20 { small.edit("write", .bytes(Bytes([UInt8](repeating: 1, count: 20_000)))) }
        #expect(small.stored.count < 15)
        #expect(
            Whole(stored: small.stored).items.contains {
                $0[at: 1].isWord("state") && $0[at: 2]["value"] == .bytes("v")
            })
    }

    @Test("The DHT, the vault and Raft work in a single tab, and survive a reload")
    func services() {
        var tab = Whole().welcome()
        let (key, name, value): (CBOR.Field, CBOR.Field, CBOR.Field) = (
            .field("key", .word("k")), .field("name", .word("n")), .field("value", .word("v"))
        )
        #expect(tab.call("storage.create") == .list([CBOR(TestRoom.key(0))]))
        #expect(tab.call("dht.put", key, value) == .null && tab.call("vault.put", name, value) == .null)
        #expect(tab.call("raft.create") == .null && tab.call("raft.swap", key, value) == .flag(true))
        #expect(tab.call("raft.swap", key, value) == .flag(false))
        tab = Whole(stored: tab.stored).welcome()
        tab.microseconds += 3_000_000
        #expect(tab.call("dht.get", key) == .bytes("v") && tab.call("vault.get", name) == .bytes("v"))
        #expect(tab.call("raft.get", key) == .bytes("v"))
        #expect(tab.call("send", .field("data", .word("")), .field("to", .word("n7"))) == .word("no-route"))
    }

    @Test("A key is read as it is printed, in either case and with an address, and refused with a typing error")
    func keyText() throws {
        let (tab, name) = (Whole().welcome(), CBOR.Field.field("name", .word("n")))
        let own = try #require(tab.items.first { $0[at: 0].isWord("ready") }?[at: 1]["key"].content)
        tab.call("storage.create")
        #expect(own.count == 56 && tab.call("vault.put", name, .field("value", .word("v"))) == .null)
        let typed = Bytes(String(decoding: own.slice, as: UTF8.self).uppercased() + "@127.0.0.1:7000")
        #expect(tab.call("vault.get", name, .field("owner", .text(typed))) == .bytes("v"))
        var mistyped = own
        mistyped.storage[9] = own[9] == UInt8(ascii: "a") ? UInt8(ascii: "b") : UInt8(ascii: "a")
        for text in [mistyped, own.part(0..<55), "n7", ""] {
            #expect(tab.call("vault.get", name, .field("owner", .text(text))) == .word("bad-argument"))
        }
    }

    @Test("The members of a closed channel survive a reload, and an outsider can neither edit it nor add any")
    func closedChannel() {
        let (own, other) = (CBOR(TestRoom.key(0)), CBOR(TestRoom.key(1)))
        func plans(of creator: CBOR) -> CBOR.Field { .field("channel", .list([.word("plans"), creator])) }
        func assign(_ role: CBOR, on tab: Small, creator: CBOR) -> CBOR? {
            tab.call("channel.assign", plans(of: creator), .field("key", other), .field("role", role))
        }
        var tab = Small()
        #expect(assign(.word("reader"), on: tab, creator: own) == .null)
        tab = Small(stored: tab.stored)
        tab.call("channel.watch", plans(of: own), .field("stream", .word("")), .field("type", .word("members")))
        #expect(
            tab.lastValue?.elements.flatMap { [$0["key"], $0["role"]] } == [
                own, .word("writer"), other, .word("reader"),
            ])
        #expect(assign(.null, on: tab, creator: own) == .null && tab.lastValue?.elements.count == 1)
        #expect(assign(.word("admin"), on: tab, creator: own) == .word("bad-argument"))
        #expect(assign(.word("writer"), on: tab, creator: other) == .word("forbidden"))
        let edits = CBOR.list([.item("stream", [.list([]), .word("add"), .integer(1)])])
        #expect(tab.call("channel.edit", plans(of: other), .field("edits", edits)) == .word("forbidden"))
        let overlong = CBOR.text(Bytes(String(repeating: "ab", count: 32) + "/c"))
        for channel in [plans(of: .word("n7")), .field("channel", overlong)] {
            #expect(tab.call("channel.open", channel) == .word("bad-argument"))
        }
    }

    @Test("A damaged or newer database is refused, and left as it is", arguments: [0, 8])
    func damage(position: Int) {
        let tab = Small()
        tab.edit("write", .word("a"))
        tab.stored[0].storage[position] ^= 2
        let next = Small(stored: tab.stored)
        #expect(next.failure == (position == 0 ? "store-newer" : "store-damaged") && next.stored == tab.stored)
    }

    @Test("An invitation gives its role until it expires, and only with its own secret and an intact token")
    func invitation() throws {
        let key = TestRoom.key(5)
        let fresh: (CBOR.Field, CBOR.Field) = (
            .field("secret", .bytes(Bytes([UInt8](repeating: 5, count: 32)))), .field("key", .bytes(Bytes(key.bytes)))
        )
        let lifetime = CBOR.Field.field("lifetime", .integer(60))
        let link = try #require(
            Small().call("invite", fresh.0, fresh.1, .field("role", .word("reader")), lifetime)?.content)
        let guest = Small(link: link, secretKey: key)
        #expect(guest.failure == nil && guest.edit("add", .integer(1)) == .word("forbidden"))
        #expect(guest.call("invite", fresh.0, fresh.1, .field("role", .word("writer")), lifetime) == .word("forbidden"))
        guest.microseconds += 61_000_000
        guest.step([])
        #expect(
            guest.failure == "pass-expired"
                && Small(link: link, secretKey: key, seconds: 1_060).failure == "pass-expired")
        var altered = link
        altered.storage[link.count - 9] = link[link.count - 9] == 48 ? 49 : 48
        for (text, secretKey) in [(link, TestRoom.key(6)), (altered, key), (link.part(0..<link.count - 2), key)] {
            #expect(Small(link: text, secretKey: secretKey).failure == "bad-link")
        }
    }
}
