import MeshCore

extension SharedWarnings.Kind {
    /// Returns `nil` for a problem that is not shared.
    package init?(_ problem: Mesh.Problem.Kind) {
        guard let kind = Self.allCases.first(where: { $0.problem == problem }) else { return nil }
        self = kind
    }

    var problem: Mesh.Problem.Kind {
        switch self {
        case .writesMayBeLost: .writesMayBeLost
        case .editsLost: .editsLost
        case .dataLeftBehind: .dataLeftBehind
        }
    }
}

extension SharedWarnings.Marker {
    /// The warning as a node shows it that has only the marker.
    func text(on node: NodeID) -> String {
        if kind == .dataLeftBehind {
            return "\(owner) was told to leave with --force while it had data that other nodes may lack, or has "
                + "removed such a node; keep its folder; \(Mesh.Problem.offlineBackupAdvice)"
        }
        let loss = kind == .editsLost ? "channel edits" : "acknowledged writes"
        let source = owner == node ? "before its folder lost data, this node" : "before its departure, \(owner)"
        return "\(source) warned that \(loss) may be lost; its output of that time has the details"
    }
}

extension Mesh.Problem {
    /// What a message may promise of an offline backup, after it has named a node's folder.
    package static let offlineBackupAdvice: String =
        "\"mesh backup --offline\" saves its data, but no withdrawn edits or closed channels from which it was removed"
}

extension Mesh.Problem.Kind {
    /// A node was forced to leave with data that the remaining nodes may lack.
    package static let dataLeftBehind: Self = Self("data-left-behind")
}
