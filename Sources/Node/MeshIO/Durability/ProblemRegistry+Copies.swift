import MeshCore

extension Mesh.Problem.Kind {
    /// The node lacks data that its peers hold for it, and is fetching it.
    static let refilling: Self = Self("refilling")
    /// Some members have not told the node what it lacks, or have not copied what only it has.
    static let waitingForPeers: Self = Self("waiting-for-peers")
    /// Some data has fewer copies than it should.
    static let copiesMissing: Self = Self("copies-missing")
    /// Some data is known to exist, but none of its replicas has it.
    static let dataLost: Self = Self("data-lost")
}

extension ProblemRegistry {
    /// Raises and clears the problems that follow from a refill and from audits.
    func update(_ findings: Keeper.Findings) {
        for kind in findings.abandoned {
            raiseUntilAcknowledged(
                .writesMayBeLost, subject: kind.name,
                "another node lost its disk or was removed before this one had copied its data (\(kind.name))")
        }
        if let refill = findings.lacking { raise(refill) } else { clear(.refilling) }
        if findings.awaited.isEmpty {
            clear(.waitingForPeers)
        } else {
            raise(.waitingForPeers, Refill.text(waitingFor: findings.awaited, isCutOff: findings.isCutOff))
        }
        if findings.recipients.isEmpty {
            clear(.waitingForPeers, subject: "copies")
        } else {
            let names: String = findings.recipients.map(\.description).joined(separator: ",")
            raise(
                .waitingForPeers, subject: "copies",
                "this node waits for \(CopyCount.list(findings.recipients)) to copy data that no other node has; check "
                    + "their problems, disks and paused channels, or do without them: "
                    + "\"mesh sync FOLDER --without \(names)\"")
        }
        for kind in DataKind.allCases {
            if let count = findings.short.first(where: { $0.kind == kind }) {
                let remedy: String =
                    count.lacking.isEmpty
                    ? "too few nodes keep them, so copy them to others"
                    : "check the problems, disks, quotas and paused channels of \(CopyCount.list(count.lacking))"
                let commands: String = " with \"mesh channel join\", or \"mesh channel add\" for a closed channel"
                let hint: String = kind == .channels && count.lacking.isEmpty ? commands : ""
                raise(
                    .copiesMissing, subject: kind.name, severity: .warning,
                    "too few copies of \(count.short.describe(as: kind)); \(remedy)\(hint)")
            } else {
                clear(.copiesMissing, subject: kind.name)
            }
            if let count = findings.lost.first(where: { $0.kind == kind }) {
                raise(
                    .dataLost, subject: kind.name, severity: .warning,
                    "no replica has \(count.lost.describe(as: kind)); write them again, or restore a backup")
            } else {
                clear(.dataLost, subject: kind.name)
            }
        }
    }

    private func raise(_ refill: Refill) {
        let what: String = "data (\(refill.kinds.map(\.name).joined(separator: ", ")))"
        guard refill.isReady else { return raise(.refilling, refill.fetchingText) }
        raise(
            .refilling, severity: .warning,
            "\(what) that \(CopyCount.list(refill.sources)) offered does not arrive; check that those nodes run, and "
                + "this node's disk, quotas and paused channels")
    }
}

extension Refill {
    /// Says why the refill has not finished.
    package var explanation: String {
        guard awaited.isEmpty else { return Self.text(waitingFor: awaited, isCutOff: impediment == .cutOff) }
        let isUndecided: Bool = kinds.isEmpty && impediment != .awaitsPromotion
        return isUndecided ? "this node cannot tell yet what its peers hold for it" : fetchingText
    }

    fileprivate var fetchingText: String {
        guard !kinds.isEmpty else { return "this node waits for the leader to make it a voter" }
        let text: String =
            "this node is still fetching data (\(kinds.map(\.name).joined(separator: ", "))) from "
            + CopyCount.list(sources)
        // While something else holds the node up, these peers are not to blame.
        guard awaited.isEmpty, impediment != .cutOff else { return text }
        return text + "; wait for it, or give up a node's copies with \"mesh sync --without\""
    }

    fileprivate static func text(waitingFor peers: [NodeID], isCutOff: Bool) -> String {
        let text: String = "this node waits for \(CopyCount.list(peers)), which may hold data that it lacks; start"
        guard !isCutOff else { return text + " each, because it cannot rejoin its cluster either" }
        return text + ", upgrade or remove each, or do without it: "
            + "\"mesh sync FOLDER --without \(peers.map(\.description).joined(separator: ","))\""
    }
}
