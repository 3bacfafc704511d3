import MeshCore
import MeshCryptography
import MeshVault
package import Scenarios
package import Simulator

/// Checks who can read the messages of a group, with all keys that any node has ever read, and whose are accepted.
package struct GroupChecker: OutputChecker {
    package typealias Machine = SimulatedGroupMember

    static var secrecy: Property {
        Property("group-secrecy", "no key of a removed member opens a message whose sending began after the removal")
    }

    static var senders: Property {
        Property("group-senders", "no member accepts a message whose sending began after its sender's removal")
    }

    package private(set) var violations: [Violation] = []
    /// The acknowledged removal of each node that has not been added since.
    private var removals: SortedMap<NodeID, Evidence> = SortedMap()
    /// For each message, the nodes that were removed before it, and have not been added since.
    private var outsiders: SortedMap<UInt64, [NodeID]> = SortedMap()
    private var keys: SortedMap<NodeID, [Bytes]> = SortedMap()
    private var tested: [Property] = []

    package init() {}

    package static var properties: [Property] { [secrecy, senders] }
    package static var conditionalProperties: [Property] { properties }

    package func untestedReason(for property: Property) -> UntestedReason? {
        tested.contains(property)
            ? nil
            : UntestedReason(reason: "no such message followed a removal", advice: "add, remove and send for longer")
    }

    package mutating func didOutput(_ output: Machine.Output, _ context: EventContext) {
        switch output {
        case .adding(let node):
            removals[node] = nil
            for number in outsiders.keys { outsiders[number]?.removeAll { $0 == node } }
        case .removed(let node): removals[node] = context.evidence("has removed \(node)")
        case .read(let bytes):
            if keys[context.node]?.contains(bytes) != true { keys[context.node, default: []].append(bytes) }
        case .sending(let number): outsiders[number] = removals.keys
        case .sent(let number, let payload, let hasAccess):
            let removed: [NodeID] = outsiders[number] ?? []
            if removed.contains(where: keys.contains) {
                if hasAccess { noteTested(Self.secrecy) }
                if removed.contains(context.node) { noteTested(Self.senders) }
            }
            if hasAccess { checkSecrecy(of: payload, from: removed, context) }
        case .delivered(let number, let sender):
            guard outsiders[number]?.contains(sender) == true, let removal = removals[sender] else { return }
            violations.append(
                Violation(
                    Self.senders, "\(context.node) accepts a message of \(sender), which was removed",
                    evidence: [removal, context.evidence("delivers message \(number)")]))
        case .ended: break
        }
    }

    private mutating func noteTested(_ property: Property) {
        if !tested.contains(property) { tested.append(property) }
    }

    private mutating func checkSecrecy(of payload: Bytes, from outsiders: [NodeID], _ context: EventContext) {
        guard let message = Vault.GroupMessage(payload: payload) else { return }
        let sender: PeerKey = SimulatedCryptography.key(of: context.node)
        for node in outsiders {
            let provider: SimulatedCryptography = SimulatedCryptography(identity: SimulatedCryptography.key(of: node))
            let opens: Bool = (keys[node] ?? []).contains { bytes in
                let operation: Cryptography.Operation? = Machine.keys(bytes)?.decryption(
                    of: message.ciphertext, from: sender)
                guard let operation, case .success = provider.perform(operation, entropy: 0) else { return false }
                return true
            }
            guard opens, let removal = removals[node] else { continue }
            violations.append(
                Violation(
                    Self.secrecy, "\(node) can read a message that \(context.node) sends after its removal",
                    evidence: [removal, context.evidence("sends it")]))
        }
    }
}
