package import MeshPortable

/// A service with replicated data of its own; the first two releases ignore its log.
///
/// The raw value names the service, and its directory in a node's log folder.
package enum ServiceLog: String, CaseIterable, Sendable {
    case dht, vault

    /// The kind of data, whose `ReplicatedData` answers for the service.
    package var kind: DataKind {
        switch self {
        case .dht: .dht
        case .vault: .vault
        }
    }

    /// The name as a sentence has it.
    package var title: String {
        switch self {
        case .dht: "the DHT"
        case .vault: "the vault"
        }
    }

    /// What is lost when a node is excluded without handing its data over.
    ///
    /// - Parameter nodes: The excluded nodes, as a sentence names them.
    package func loss(without nodes: String) -> String {
        switch self {
        case .dht: "the DHT was not checked: values that are stored only on \(nodes) are lost"
        case .vault:
            "the vault was not checked: objects that only \(nodes) can decrypt or supply are lost, "
                + "except for those in a backup whose owner's key you keep"
        }
    }

    /// Returns the services that have been used on a node.
    package static func all(in folder: String) -> [ServiceLog] {
        // What cannot be ruled out counts as present.
        allCases.filter { (try? ChannelDirectory.exists("\(folder)/\($0.rawValue)")) != false }
    }
}
