import MeshCore
import Synchronization

extension Mesh.Problem.Kind {
    /// The file with the unacknowledged problems cannot be read or written.
    static let problemFileFailed: Self = Self("problem-file-failed")
}

// A past loss leaves no state that the node could repair, so its warning lasts until an operator has seen it.
extension ProblemRegistry {
    /// The warnings that last until they are acknowledged.
    struct Unacknowledged {
        /// Further ones are only reported.
        fileprivate static let limit: Int = 256

        fileprivate var problems: [Mesh.Problem] = []
        /// `nil` if the node stores nothing.
        fileprivate var file: ProblemFile?
        /// The warnings of departed nodes that this node shows in their place.
        fileprivate var inherited: Set<SharedWarnings.Marker> = []
        /// The warnings that were acknowledged since the last ``ProblemRegistry/reconcile(_:as:)``.
        fileprivate var acknowledged: (own: Set<Mesh.Problem.Kind>, inherited: Set<SharedWarnings.Marker>) = ([], [])
        /// Whether a warning was raised or acknowledged since then.
        fileprivate(set) var hasChanged: Bool = false
    }

    /// Raises the warnings that an earlier run has left in a log folder, which this process must have locked.
    func restore(from folder: String?) {
        let file = folder.map { ProblemFile(in: $0) }
        unacknowledged.withLock { $0 = Unacknowledged(file: file) }
        do {
            let problems = try file?.read() ?? []
            unacknowledged.withLock { $0.problems = problems }
            for problem in problems { raise(problem) }
        } catch {
            raiseUntilAcknowledged(.problemFileFailed, "earlier warnings of lost data are unknown, because \(error)")
        }
    }

    /// Raises a warning that outlasts restarts, and saves it before returning.
    func raiseUntilAcknowledged(_ kind: Mesh.Problem.Kind, subject: String = "", _ text: String) {
        unacknowledged.withLock { keep(kind, subject: subject, text, in: &$0) }
    }

    private func keep(_ kind: Mesh.Problem.Kind, subject: String, _ text: String, in state: inout Unacknowledged) {
        let problem = Mesh.Problem(
            kind: kind, subject: subject, severity: .warning, text: Self.withAdvice(text, kind),
            since: SystemClock.now.wall)
        state.problems.removeAll { $0.kind == kind && $0.subject == subject }
        // One kind must not crowd out another.
        guard state.problems.count(where: { $0.kind == kind }) < Unacknowledged.limit else {
            return report(kind, subject: subject, text)
        }
        state.problems.append(problem)
        state.hasChanged = true
        raise(problem)
        do { try state.file?.write(state.problems) } catch {
            report(.problemFileFailed, "a restart will clear the warning \(kind), because \(error)")
        }
    }

    private static func withAdvice(_ text: String, _ kind: Mesh.Problem.Kind) -> String {
        "\(text); to clear this warning, run \"mesh status FOLDER --acknowledge \(kind)\""
    }

    /// Raises the warnings for which only a marker is left, and returns the markers to write and to delete.
    ///
    /// - Parameter markers: Those of this node and of departed nodes that the gossip state has.
    func reconcile(_ markers: Set<SharedWarnings.Marker>, as id: NodeID)
        -> (missing: [SharedWarnings.Marker], obsolete: [SharedWarnings.Marker])
    {
        unacknowledged.withLock { state in
            let acknowledged = exchange(&state.acknowledged, with: ([], []))
            var missing: [SharedWarnings.Marker] = []
            var obsolete = Array(acknowledged.inherited.intersection(markers))
            for kind in SharedWarnings.kinds {
                let marker = SharedWarnings.Marker(owner: id, kind: kind)
                switch (state.problems.contains { $0.kind == kind }, markers.contains(marker)) {
                case (true, false): missing.append(marker)
                case (false, true) where acknowledged.own.contains(kind): obsolete.append(marker)
                case (false, true): keep(kind, subject: "", marker.text(on: id), in: &state)
                case (true, true), (false, false): break
                }
            }
            let inherited = markers.filter { $0.owner != id }.subtracting(obsolete)
            for old in state.inherited.subtracting(inherited) { clear(old.kind, subject: "\(old.owner)") }
            for new in inherited {
                raise(
                    new.kind, subject: "\(new.owner)", severity: .warning, Self.withAdvice(new.text(on: id), new.kind))
            }
            (state.inherited, state.hasChanged) = (inherited, false)
            return (missing, obsolete)
        }
    }

    /// Clears the warnings of a kind that report a past loss, such as ``Mesh/Problem/Kind/writesMayBeLost``.
    ///
    /// Other problems end only with their cause, and are not affected.
    ///
    /// - Returns: The number of warnings that were cleared.
    /// - Throws: ``MeshError/storage(_:)`` if the node's folder cannot be written; the warnings then remain.
    @discardableResult
    public func acknowledge(_ kind: Mesh.Problem.Kind) throws(MeshError) -> Int {
        try acknowledge(kind, includesInherited: true)
    }

    func acknowledge(_ kind: Mesh.Problem.Kind, includesInherited: Bool) throws(MeshError) -> Int {
        try unacknowledged.withLock { state throws(MeshError) in
            let (cleared, rest) = (state.problems.filter { $0.kind == kind }, state.problems.filter { $0.kind != kind })
            if !cleared.isEmpty {
                do throws(FileError) { try state.file?.write(rest) } catch { throw .storage(error) }
                state.problems = rest
                state.acknowledged.own.insert(kind)
            }
            let inherited = state.inherited.filter { includesInherited && $0.kind == kind }
            state.inherited.subtract(inherited)
            state.acknowledged.inherited.formUnion(inherited)
            state.hasChanged = true
            for subject in cleared.map(\.subject) + inherited.map({ "\($0.owner)" }) { clear(kind, subject: subject) }
            return cleared.count + inherited.count
        }
    }
}
