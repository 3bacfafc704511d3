// The protocols that a node runs beside its built-in ones, and their routes.

extension ServiceHost {
    /// Every service that has frames; a node ignores the frames of one that it does not know.
    static let definitions: [any AnyServiceDefinition] = [DistributedHashTable.definition, VaultStore.service]
}

extension ControlHandler {
    /// The routes of all services.
    static let serviceRoutes: [Route] = dhtRoutes + vaultRoutes
}
