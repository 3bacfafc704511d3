package import MeshCore
import MeshCryptography
package import MeshDHT
import Simulator

/// The ways in which a node answers wrongly. It cannot sign with another node's key.
extension SimulatedDHT {
    /// The faults under which a node is Byzantine.
    static var byzantineFaults: [StaticString] { ["withholds", "forges"] }

    /// Whether a node has one of these faults, or one of the simulator's.
    static func isByzantine(_ node: NodeID, in simulation: borrowing Simulation<SimulatedDHT>) -> Bool {
        for fault in byzantineFaults where simulation.hasFault(fault, at: node) { return true }
        return simulation.isByzantine(node)
    }

    /// Answers a request in place of the node, and returns whether it did.
    ///
    /// The node acknowledges records without keeping them, denies having any, and names only its accomplices.
    func misbehave(on message: DHT.Message, from peer: NodeID, _ outbox: inout Effects) -> Bool {
        guard !accomplices.isEmpty || outbox.fault("withholds") else { return false }
        switch message {
        case .find(let find):
            var found = DHT.Found(call: find.call)
            found.isGranted = find.reserves > 0
            if find.asker != nil {
                var nearest = DHT.Nearest(DHT.bucketSize, to: find.target)
                nearest.offer(accomplices) { $0 == node.own.node }
                (found.sender, found.contacts) = (node.own.key, nearest.contacts)
            }
            outbox.send(.found(found), to: peer)
        case .store(let call, _): outbox.send(.stored(call: call, .stored), to: peer)
        case .found, .stored, .notify, .query, .response: return false
        }
        return true
    }

    /// Sends a message of the node.
    ///
    /// A forger alters the record in an answer, and also asks the peer to store it.
    package func send(_ message: DHT.Message, to peer: NodeID, _ outbox: inout Effects) {
        guard case .found(var found) = message, let genuine = found.record, outbox.fault("forges") else {
            return outbox.send(message, to: peer)
        }
        let record = forgery(of: genuine, kind: Random.further(found.call, peer.rawValue) % 3)
        found.record = record
        outbox.send(.found(found), to: peer)
        outbox.send(.store(call: 0, record), to: peer)
        outbox.send(.notify(record), to: peer)
    }

    private func forgery(of genuine: DHT.Record, kind: UInt64) -> DHT.Record {
        var record = genuine
        record.value = "forged"
        guard kind > 0 else { return record }
        record.valueHash = Hash256(hashing: record.value?.storage ?? [])
        if record.key.kind != .immutable { record.sequence += 1 }
        // A member's own signature is valid on a named key, where it would be an ordinary write.
        guard kind > 1, record.key.kind != .named, record.key.owner != node.own.key else { return record }
        record.origin = node.own.key
        record.signature = SimulatedCryptography.signature(
            of: record.signedBytes, context: DHT.Record.context, by: node.own.key)
        return record
    }
}
