import MeshCore
import Simulator

/// Why a call of the code under test did not return.
package struct Trap: Sendable {
    package enum Cause: Sendable {
        /// A precondition, `fatalError`, an index or an overflow, with its message.
        case failedCheck(String)
        case stackOverflow
        case endlessLoop
    }

    private let cause: Cause
    /// Such as `Log.swift:12`.
    private let place: String?

    package init(_ cause: Cause, at place: String?) {
        self.cause = cause
        self.place = place
    }

    private static var property: Property {
        Property("no-trap", "the code under test never traps, overflows its stack or loops endlessly")
    }

    private var suffix: String { place.map { " at \($0)" } ?? "" }

    /// The trap as an event of a node.
    var eventText: String {
        switch cause {
        case .failedCheck(let message): "traps\(suffix): \(message)"
        case .stackOverflow: "overflows the stack\(suffix)"
        case .endlessLoop: "loops\(suffix)"
        }
    }

    /// The trap as a violation, which is the same failure as any other trap of its line.
    ///
    /// A loop or a recursion can be stopped at any of its lines, so only the evidence names that.
    func violation(_ context: EventContext) -> Violation {
        let evidence = [context.evidence(eventText)]
        switch cause {
        case .failedCheck(let message):
            var violation = Violation(Self.property, message + suffix, evidence: evidence).caused(by: place ?? "")
            violation.site.anomaly = Bytes(Array((place ?? message).utf8))
            return violation
        case .stackOverflow: return Violation(Self.property, "the stack overflows", evidence: evidence)
        case .endlessLoop:
            let text = "a step does not end (if it is only slow, raise MESH_STEP_SECONDS)"
            return Violation(Self.property, text, evidence: evidence)
        }
    }
}
