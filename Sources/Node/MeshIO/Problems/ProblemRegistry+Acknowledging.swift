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
        fileprivate var shared: SharedWarnings = SharedWarnings()
    }

    /// Raises the warnings that an earlier run has left in a log folder, which this process must have locked.
    package func restore(from folder: String?) {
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
    package func raiseUntilAcknowledged(_ kind: Mesh.Problem.Kind, subject: String = "", _ text: String) {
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
        state.shared.checkSoon()
        raise(problem)
        do { try state.file?.write(state.problems) } catch {
            report(.problemFileFailed, "a restart will clear the warning \(kind), because \(error)")
        }
    }

    private static func withAdvice(_ text: String, _ kind: Mesh.Problem.Kind) -> String {
        "\(text); to clear this warning, run \"mesh status FOLDER --acknowledge \(kind)\""
    }

    /// Makes the next ``reconcileWarnings(with:revoked:at:)`` look at the markers.
    func checkMarkersSoon() { unacknowledged.withLock { $0.shared.checkSoon() } }

    /// Raises and clears what ``SharedWarnings`` decides, and returns its writes to the gossip state.
    func reconcileWarnings(with node: borrowing MeshNode, revoked: Set<NodeID>, at now: Instant) -> [Gossip.Command] {
        unacknowledged.withLock { state in
            let (id, problems) = (node.id, state.problems)
            let changes = state.shared.advance(node, revoked: revoked, at: now) { kind in
                problems.contains { $0.kind == kind.problem }
            }
            guard let changes else { return [] }
            for own in changes.restored { keep(own.kind.problem, subject: "", own.text(on: id), in: &state) }
            for old in changes.cleared { clear(old.kind.problem, subject: "\(old.owner)") }
            for new in changes.shown {
                let text: String = Self.withAdvice(new.text(on: id), new.kind.problem)
                raise(new.kind.problem, subject: "\(new.owner)", severity: .warning, text)
            }
            return changes.writes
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

    package func acknowledge(_ kind: Mesh.Problem.Kind, includesInherited: Bool) throws(MeshError) -> Int {
        try unacknowledged.withLock { state throws(MeshError) in
            let (cleared, rest) = (state.problems.filter { $0.kind == kind }, state.problems.filter { $0.kind != kind })
            if !cleared.isEmpty {
                do throws(FileError) { try state.file?.write(rest) } catch { throw .storage(error) }
                state.problems = rest
            }
            var inherited: [SharedWarnings.Marker] = []
            if let shared = SharedWarnings.Kind(kind) {
                inherited = state.shared.acknowledge(
                    shared, wasRaised: !cleared.isEmpty, includesInherited: includesInherited)
            }
            for subject in cleared.map(\.subject) + inherited.map({ "\($0.owner)" }) { clear(kind, subject: subject) }
            return cleared.count + inherited.count
        }
    }
}
