package import MeshRuntime

extension ControlServer {
    /// Starts to serve all routes of a node.
    ///
    /// - Parameters:
    ///   - build: The build fingerprint to report in `/status` and `/metrics`.
    ///   - log: Receives a line for the operator when a limit is reached or a guard refuses a request.
    package convenience init(
        _ mesh: Mesh, _ listeners: [ControlListener], build: String = CurrentProcess.buildFingerprint,
        limits: ClientLimits = ClientLimits(), log: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        self.init(mesh, listeners, routes: ControlHandler.routes, build: build, limits: limits, log: log)
    }
}

extension ControlHandler {
    /// All routes of the control API; the most frequent come first.
    static let routes: [Route] = [
        keyRoutes, channelRoutes, messageRoutes, monitoringRoutes, syncRoutes, membershipRoutes, nodeRoutes,
        backupRoutes, secureMessageRoutes, dhtRoutes, vaultRoutes, roomRoutes, voterRoutes, attachmentRoutes,
    ].flatMap { $0 }
}
