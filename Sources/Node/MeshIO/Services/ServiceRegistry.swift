// The protocols that a node runs beside its built-in ones.

import MeshCore
import MeshCryptography
package import MeshDHT
package import MeshServices
package import MeshVault

extension ServiceHost {
    /// Every service that has frames; a node ignores the frames of one that it does not know.
    static let definitions: [any AnyServiceDefinition] = [
        ServiceDefinition.regions, ServiceDefinition.dht, ServiceDefinition.vault,
    ]
}

extension ServiceDefinition where Machine == DHT.Node {
    package static let dht: ServiceDefinition<DHT.Node> = Self(data: .replicated(.dht), tag: UInt8(ascii: "D")) {
        var settings: DHT.Settings = DHT.Settings()
        settings.quota = $0.configuration.dhtQuota ?? settings.quota
        // A node without a disk audits its copies only on request.
        settings.isAudited = $0.configuration.folder != nil
        #if MUTANTS
        if RuntimeMutant.formerWritersShareQuota.isEnabled { settings.formerWriterLimit = 1 }
        settings.usesClock = !RuntimeMutant.lostVersionWins.isEnabled
        #endif
        return DHT.Node($0.node, settings: settings, random: Random(seed: $0.seed))
    }.countingNewData { command in
        if case .write(_, let write, _) = command { write.value?.count } else { nil }
    }.spreading { .layout($0) }
}

extension ServiceDefinition where Machine == Vault.Node {
    package static let vault: ServiceDefinition<Vault.Node> = Self(data: .replicated(.vault), tag: UInt8(ascii: "V")) {
        Vault.Node(identity: $0.node, nonce: $0.seed)
    }.countingNewData { command in
        guard case .request(_, let request) = command, [.put, .create].contains(request.kind) else { return nil }
        // A member's removal from a document needs a new key.
        return request.name.hasPrefix(Vault.DocumentKeys.prefix) && request.kind == .put ? nil : request.value.count
    }.spreading { .layout($0) }
}

extension ServiceDefinition where Machine == Regions.Node {
    package static let regions: ServiceDefinition<Regions.Node> = Self(
        data: .local(name: "regions"), tag: UInt8(ascii: "G")
    ) {
        Regions.Node(
            id: $0.node.node, region: Bytes($0.configuration.region.lowercased()),
            hasGuests: $0.configuration.room != nil)
    }.observing { $1.regions.observe($0, on: $1) }
}
