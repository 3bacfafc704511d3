package import MeshCore
import Synchronization

/// Shares a ``MembershipTable`` between the node's thread and the channel thread, saves it, and reports its losses.
///
/// Messages are handled on the node's thread, so a loss is a problem before the node can find a leader.
package final class MembershipExchange: Sendable {
    package typealias Table = MembershipTable<MembershipKeyring>

    private let id: NodeID
    private let folder: String?
    private let problems: ProblemRegistry
    private let table: Mutex<Table>
    /// `nil` if the node stores nothing, or must not overwrite the file.
    private let file: Mutex<MembershipFile?> = Mutex(nil)

    init(_ configuration: Mesh.Configuration) {
        (id, folder, problems) = (configuration.node.id, configuration.folder, configuration.problems)
        table = Mutex(Table(of: configuration.node.id, keys: MembershipKeyring(nil)))
    }

    func withTable<Value: Sendable>(_ body: (inout Table) -> Value) -> Value { table.withLock { body(&$0) } }

    // MARK: - The file

    /// Reads the file when the node starts, and returns whether it has records.
    func load(identity: Identity?) -> Bool {
        var (found, records) = (folder.map { MembershipFile(in: $0) }, MembershipRecords())
        do { if let found { records = try found.read() } } catch {
            if let path = found?.path, error == .newer(path) { found = nil }
            problems.report(.channelFailed, "the channel members are fetched from the peers again: \(error)")
        }
        file.withLock { [found] in $0 = found }
        withTable { $0 = Table(of: id, keys: MembershipKeyring(identity), records: records) }
        let names: String? = folder.map { "\($0)/\(ChannelNames.fileName)" }
        return names.map { (try? ChannelDirectory.exists($0)) != false } == true || !records.latest.isEmpty
    }

    /// Writes the file if it is out of date, and returns whether that succeeded.
    func save() -> Bool {
        guard let changed = withTable({ $0.takeUnsaved() }), let file = file.withLock({ $0 }) else { return true }
        do { try file.write(changed) } catch {
            withTable { $0.isSaved = false }
            problems.report(.channelFailed, "the channel members cannot be saved, which is retried: \(error)")
            return false
        }
        return true
    }

    // MARK: - Reading

    /// Returns the last messages of a node that stops.
    var farewell: [ChannelEnvelope] { withTable { $0.farewell } }

    /// Returns the latest record of this node or of a peer for a channel.
    func record(of name: Bytes, by node: NodeID? = nil) -> MembershipRecord? {
        withTable { $0.record(of: name, by: node) }
    }

    /// The nodes that have reported data in a channel, with their marks.
    package func marks(in name: Bytes) -> [NodeID: ProgressMark] {
        let stored = withTable { $0.records.all(of: name) }.filter { $0.value.state == .stored }
        return Dictionary(uniqueKeysWithValues: stored.map { ($0.key, $0.value.progress) })
    }

    /// The latest records of a node by channel, without the plain ones of closed channels that another may not read.
    package func records(of node: NodeID, visibleTo asker: NodeID) -> [Bytes: MembershipRecord] {
        Dictionary(uniqueKeysWithValues: withTable { $0.records(of: node, visibleTo: asker) }.map { ($0.channel, $0) })
    }

    // MARK: - Changing

    /// Handles a message, and returns the answers.
    func receive(_ content: [UInt8], from peer: NodeID) -> [ChannelEnvelope] {
        withTable { table in
            let answers = table.receive(content, from: peer)
            if table.hasLoss { problems.raise(.channelDamaged, MembershipRecords.lossText) }
            return answers
        }
    }

    /// Ends the problem of lost channels once the recovery of each has begun.
    package func isOnlyClosedChannel(_ name: Bytes) -> Bool { withTable { $0.isOnlyClosedChannel(name) } }

    func reviewLoss() { withTable { if !$0.hasLoss { problems.clear(.channelDamaged) } } }
}
