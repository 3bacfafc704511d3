import MeshCore
import Testing

@Suite("Encoding of a node's inputs")
struct InputCodingTests {
    private func roundTrip<Value: WireCodable>(_ value: Value) throws -> Value {
        var writer = WireWriter()
        value.encode(into: &writer)
        var reader = WireReader(writer.bytes)
        let read = try Value(from: &reader)
        try reader.finish()
        return read
    }

    /// The names of the fields that are equal in both values, for which a round trip would not detect an omission.
    private func equalFields<Value>(_ value: Value, from other: Value) -> [String] {
        zip(Mirror(reflecting: value).children, Mirror(reflecting: other).children)
            .filter { String(describing: $0.0.value) == String(describing: $0.1.value) }.map { $0.0.label ?? "" }
    }

    /// Changes every named setting by one, and checks that the list, the fields and the encoding follow.
    ///
    /// - Parameter unnamed: The fields that no named setting changes.
    private func check<Settings: FieldCodable & Equatable>(_ defaults: Settings, unnamed: [String] = []) throws {
        var settings = defaults
        let changes = defaults.namedSettings.enumerated().map { index, setting in
            let value = setting.value ?? NamedSetting.Value(0)
            let low = setting.unit == .flag ? 1 - value.low : value.low + 1
            return NamedSetting.Change(index, to: NamedSetting.Value(low, to: max(low, value.high + 1)))
        }
        settings.change(changes)
        for (change, setting) in zip(changes, settings.namedSettings) {
            #expect(setting.value?.low == change.value.low, "\(setting.name)")
            if setting.unit == .times { #expect(setting.value == change.value) }
        }
        #expect(equalFields(settings, from: defaults) == unnamed)
        #expect(try roundTrip(settings) == settings)
    }

    @Test("Every setting has a name and round-trips")
    func settings() throws {
        try check(Raft.Settings(), unnamed: ["priorities"])
        try check(Swim.Settings())
        try check(Heartbeat.Settings())
        try check(Gossip.Settings(), unnamed: ["keepsDeletions", "key"])
        var keeping = Gossip.Settings()
        keeping.keepsDeletions = true
        #expect(try roundTrip(keeping) == keeping)
        try check(Broadcast.Settings())
        try check(HyParView.Settings())
        try check(Plumtree.Settings())
        var raft = Raft.Settings()
        raft.priorities[NodeID(7)] = 3
        #expect(try roundTrip(raft) == raft)
        let gossip = Gossip.Settings(key: KeyedHash.Key(1, 2))
        #expect(try roundTrip(gossip) == gossip)
    }

    @Test("Nested settings round-trip")
    func parts() throws {
        var swim = Swim.Settings()
        swim.lifeguard?.healthLimit = 8
        swim.lifeguard?.suspicionMaximum = 7
        swim.lifeguard?.confirmations = 3
        #expect(try roundTrip(swim) == swim)
        var phi = Heartbeat.PhiAccrual()
        phi.suspectThreshold = 7
        phi.deadThreshold = 11
        phi.distribution = .exponential
        phi.window = 100
        phi.minDeviation = .milliseconds(3)
        phi.pause = .milliseconds(4)
        #expect(equalFields(phi, from: Heartbeat.PhiAccrual()) == [])
        #expect(try roundTrip(phi) == phi)
    }

    @Test("An earlier version's bytes decode with defaults for settings that were added later")
    func olderVersions() throws {
        var writer = WireWriter()
        Released(part: Released.Part(width: 7), last: 8).encode(into: &writer)
        var reader = WireReader(writer.bytes)
        let read = try Extended(from: &reader, version: 1)
        try reader.finish()
        #expect(read == Extended(part: Extended.Part(width: 7, height: 2), last: 8))
        let new = Extended(part: Extended.Part(width: 7, height: 9), last: 8)
        #expect(try roundTrip(new) == new)
    }

    @Test("A setting's index does not depend on the enabled protocols, and only those are changed and validated")
    func settingIndices() throws {
        var configuration = MeshNode.Configuration(id: NodeID(1), peers: [])
        configuration.hyparview = HyParView.Settings()
        let list = configuration.namedSettings
        let names = list.map { "\($0.part) \($0.name)" }
        #expect(Set(names).count == names.count)
        let beat = try #require(names.firstIndex(of: "hyparview beat"))
        let shuffle = try #require(names.firstIndex(of: "hyparview shuffle"))
        configuration.change([
            NamedSetting.Change(0, to: NamedSetting.Value(1, to: 2)),
            NamedSetting.Change(beat, to: NamedSetting.Value(5_000_000)),
            NamedSetting.Change(shuffle, to: NamedSetting.Value(0)),
        ])
        #expect(configuration.raft == nil)
        #expect(configuration.hyparview?.heartbeatInterval == .milliseconds(5))
        #expect(configuration.validationErrors.map { "\($0.part)" } == ["hyparview"])
    }

    @Test("Decoding rejects an invalid configuration")
    func invalidConfiguration() throws {
        var configuration = MeshNode.Configuration(id: NodeID(2), peers: [NodeID(1), NodeID(2)])
        configuration.raft = Raft.Settings()
        configuration.near = [NodeID(1)]
        configuration.sessionLimit = 9
        let read = try roundTrip(configuration)
        #expect(read.id == NodeID(2) && read.peers == configuration.peers && read.near == [NodeID(1)])
        #expect(read.raft == configuration.raft && read.sessionLimit == 9 && read.swim == nil)
        configuration.raft?.heartbeatInterval = .zero
        #expect(throws: WireError.self) { try roundTrip(configuration) }
    }

    @Test("Commands and timers round-trip")
    func commands() throws {
        let commands: [MeshNode.Command] = [
            .raft(.propose("x", id: 1)), .raft(.proposeAll(["a", "b"], firstID: 2)),
            .raft(.compact(upTo: Raft.LogIndex(3), state: "s")), .raft(.applied(upTo: Raft.LogIndex(4))),
            .raft(.reportUnreachable(NodeID(5))), .raft(.campaign), .raft(.transfer(to: nil)),
            .raft(.transfer(to: NodeID(6))), .raft(.read(id: 7)),
            .raft(.changeConfiguration([.addVoter(NodeID(8))], id: 8, transition: .explicit)),
            .raft(.leaveJoint(id: 9)), .raft(.peerDown(NodeID(1))), .raft(.peerUp(NodeID(2))), .raft(.acceptLoss),
            .swim(.join([NodeID(1), NodeID(2)])), .swim(.leave), .swim(.describe(Swim.Metadata(region: "r"))),
            .heartbeat(.addPeer(NodeID(1))), .heartbeat(.removePeer(NodeID(1))), .heartbeat(.stop),
            .gossip(.set(key: "k", value: "v")), .gossip(.setExpiring(key: "k", value: "v", for: .seconds(1))),
            .gossip(.setAll([.init("k", "v"), .init("l", nil)], for: nil)), .gossip(.setAll([], for: .seconds(1))),
            .gossip(.delete(key: "k")), .gossip(.subscribe("*")), .gossip(.unsubscribe("*")),
            .gossip(.addPeer(NodeID(1))), .gossip(.addNearPeer(NodeID(1))), .gossip(.removePeer(NodeID(1))),
            .gossip(.reconcile(with: NodeID(1), hashOnly: false)), .gossip(.reconcile(with: NodeID(1), hashOnly: true)),
            .broadcast(.broadcast("x")), .broadcast(.send("x", to: NodeID(1))), .broadcast(.addLink(NodeID(1))),
            .broadcast(.removeLink(NodeID(1))), .hyparview(.meet(NodeID(1))), .hyparview(.leave),
            .plumtree(.broadcast("x")), .plumtree(.addLink(NodeID(1))), .plumtree(.removeLink(NodeID(1))),
            .read(key: "k", id: 3),
        ]
        for command in commands {
            let read = try roundTrip(command)
            #expect(read.description == command.description)
            #expect(fingerprint(read) == fingerprint(command))
        }
        let timers: [MeshNode.Timer] = [
            .raft(.election), .raft(.heartbeat), .raft(.lease(0)), .raft(.lease(255)), .swim(.period),
            .swim(.probeTimeout), .swim(.gossip), .swim(.suspicion), .heartbeat(.interval), .heartbeat(.silence),
            .gossip(.round), .gossip(.push), .broadcast(.sweep), .broadcast(.round), .broadcast(.receipts),
            .hyparview(.beat), .plumtree(.lazy), .plumtree(.graft), .plumtree(.compare), .plumtree(.sweep),
        ]
        for timer in timers { #expect(try roundTrip(timer) == timer) }
    }

    private func fingerprint(_ command: MeshNode.Command) -> Digest {
        var digest = Digest()
        command.digest(into: &digest)
        return digest
    }
}

/// Settings as a released version wrote them.
private struct Released: FieldCodable {
    struct Part: FieldCodable {
        var width = 1
        static var blank: Part { Part() }
        mutating func code(_ fields: inout FieldCoder) throws(WireError) { try fields.field("width", &width) }
    }

    var part: Part?
    var last = 3
    static var blank: Released { Released() }

    mutating func code(_ fields: inout FieldCoder) throws(WireError) {
        try fields.field(&part)
        try fields.field("last", &last)
    }
}

/// The same settings with one field added.
private struct Extended: FieldCodable, Equatable {
    struct Part: FieldCodable, Equatable {
        var width = 1
        var height = 2
        static var blank: Part { Part() }

        mutating func code(_ fields: inout FieldCoder) throws(WireError) {
            try fields.field("width", &width)
            if fields.hasFields(since: 2) { try fields.field("height", &height) }
        }
    }

    var part: Part?
    var last = 3
    static var blank: Extended { Extended() }

    mutating func code(_ fields: inout FieldCoder) throws(WireError) {
        try fields.field(&part)
        try fields.field("last", &last)
    }
}
