package import MeshCore
import MeshCryptography
import MeshRoom
import MeshTab
package import Scenarios
import Simulator

extension SimulatedTab: Subject {
    package typealias Machine = SimulatedTab
    package typealias PropertyChecker = RoomChecker

    /// What a node's pass is worth.
    enum Standing: Sendable {
        case hub, writer
        /// A writer whose pass expires during the run.
        case visitor
        /// It may only read, but tries to write.
        case reader
        /// It has signed its pass itself.
        case outsider

        var mayWrite: Bool { self == .writer || self == .visitor }
    }

    /// A deliberate fault of the simulated host, which shows that the checker can fail.
    enum Defect: Int, Sendable {
        case acceptsAnySignature = 1
        case readersMayWrite, losesRecords, everyTabCreatesRaft, passesNeverExpire
        case repeatsMessages, offersOutOfTurn, hidesTracks, proposesTwice, savesEmptySnapshots, writesBlindly
    }

    /// The settings of the `room` protocol in a scenario.
    ///
    /// Outsiders, readers and visitors are counted from the last node, in this order.
    package struct Settings: CustomSettings {
        var outsiderCount: Int = 0
        var readerCount: Int = 0
        var visitorCount: Int = 0
        /// When the passes of visitors expire.
        var expiry: Interval = .seconds(5)
        /// The percentage of pairs between which ICE finds no path; the second node reaches all unless it is 100.
        var blockedShare: Int = 0
        var fullMeshLimit: Int = Room.Network.Settings().fullMeshLimit
        var idSeed: Int = 1
        /// Whether the application confirms direct messages, and seals half of them.
        var hasInbox: Bool = false
        private var defectNumber: Int = 0

        package init() {}

        package mutating func list(into list: inout SettingList) {
            list.add("outsiders", &outsiderCount)
            list.add("readers", &readerCount)
            list.add("visitors", &visitorCount)
            list.add("expiry", &expiry)
            list.add("blocked-pairs", &blockedShare)
            list.add("full-mesh", &fullMeshLimit)
            list.add("id-seed", &idSeed)
            list.add("defect", &defectNumber)
            list.add("inbox", &hasInbox)
            if min(outsiderCount, readerCount, visitorCount, idSeed) < 0 { list.reject("a count cannot be negative") }
            if !(0...100).contains(blockedShare) { list.reject("blocked-pairs is a percentage from 0 to 100") }
            if !(2...48).contains(fullMeshLimit) { list.reject("full-mesh must be from 2 to 48") }
            if defectNumber != 0, defect == nil { list.reject("there is no defect \(defectNumber)") }
        }

        var defect: Defect? { Defect(rawValue: defectNumber) }

        func key(of node: NodeID) -> PeerKey { SimulatedCryptography.key(of: node, seed: UInt64(idSeed)) }

        /// Returns the id that a simulated node has in the room.
        func id(of node: NodeID) -> NodeID { Room.id(of: key(of: node)) }

        func standing(of node: NodeID, among nodes: [NodeID]) -> Standing {
            guard node != SimulatedAdapters.hub else { return .hub }
            let place = nodes.count { $0 > node }
            guard place >= outsiderCount else { return .outsider }
            return place < outsiderCount + readerCount
                ? .reader : place < outsiderCount + readerCount + visitorCount ? .visitor : .writer
        }

        func pass(of node: NodeID, among nodes: [NodeID]) -> Room.Pass {
            let (key, standing) = (key(of: node), standing(of: node, among: nodes))
            guard standing != .outsider else { return SimulatedKeys.grant(.writer, to: key, signer: key) }
            guard standing != .writer else { return SimulatedKeys.grant(.writer, to: key) }
            // The invitation is narrower than what its holder grants itself.
            let role: Room.Role = standing == .reader && defect != .readersMayWrite ? .reader : .writer
            let end =
                standing == .visitor && defect != .passesNeverExpire ? UInt64(expiry.nanoseconds / 1_000_000_000) : .max
            let invitation = SimulatedKeys.grant(role, to: SimulatedCryptography.key(of: NodeID(1 << 33)), until: end)
            return SimulatedKeys.grant(.member, to: key, from: invitation)
        }

        func hasPath(_ first: NodeID, _ second: NodeID) -> Bool {
            let (low, high) = (min(first, second).rawValue, max(first, second).rawValue)
            let bits = Random(seed: UInt64(idSeed)).bits(.simulatedPath, low, high)
            return low == 2 && blockedShare < 100 || Random.number(below: 100, from: bits) >= UInt64(blockedShare)
        }
    }

    package static var name: StaticString { "room" }

    package static func makeMachine(_ plan: NodePlan<Settings>) -> SimulatedTab {
        SimulatedTab(id: plan.id, nodes: plan.nodes, settings: plan.settings, random: plan.random)
    }

    package static var operations: [StaticString] { Command.kinds.filter { Bytes(stringLiteral: $0) != "raft" } }

    package static func command(for operation: CustomOperation) -> Command? {
        Command.kinds.firstIndex { Bytes(stringLiteral: $0) == operation.name }
            .flatMap { Command.Kind(rawValue: UInt8($0)) }
            .map { .operation($0, number: operation.number, bits: operation.bits) }
    }

    package static func command(for request: KeyValueStore.Request) -> Command? { .request(request) }

    /// An edit or a write has succeeded when it is durable, and the other operations when their receiver has the value.
    package static func answer(in output: Output) -> KeyValueStore.Reply? {
        switch output {
        case .reply(let reply): reply
        case .stored(let number), .arrived(let number, _), .written(let number, _):
            KeyValueStore.Reply(to: number, .done)
        case .proposed(let number, let isApplied): isApplied ? KeyValueStore.Reply(to: number, .done) : nil
        case .sent, .saw, .joined, .disturbed, .applied, .writing: nil
        }
    }

    /// The hub has no tab, and the others may lack the right to write.
    package static func serves(_ machine: borrowing SimulatedTab) -> Bool {
        machine.settings.standing(of: machine.id, among: machine.nodes) == .writer
    }

    package static func leads(_ machine: borrowing SimulatedTab) -> UInt64? {
        machine.tab?.services.raft.flatMap { $0.leader == $0.id ? $0.term.rawValue : nil }
    }

    package static func facts(of machine: borrowing SimulatedTab) -> [Fact] {
        let application = machine.application
        return [
            Fact("peers", application.peers.count), Fact("forwarded", application.forwardedCount),
            Fact("entries", application.log.count), Fact("keys", application.state.count),
            Fact("commands", Int(application.machine?.index ?? 0)), Fact("restores", application.restoreCount),
            Fact("voters", machine.tab?.services.raft?.configuration.voters.count ?? 0),
        ]
    }
}

extension Random.Purpose {
    fileprivate static var simulatedPath: Random.Purpose { Random.Purpose(0x5222) }
}
