import MeshHarness

/// Makes the protocol available to scenarios as `run starter`.
@main extension Starter: Subject {
    static var name: StaticString { "starter" }

    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Starter { Starter(plan.id) }

    /// Campaigns fail unless each kind of operation succeeds again after their faults.
    static var recovers: Bool { true }

    /// The viewer and the debugger show these values, and expectations may use them: `at end: n1 keys > 0`.
    static func facts(of machine: borrowing Starter) -> [Fact] { [Fact("keys", machine.store.count)] }

    static var faults: [StaticString] { ["the reply is lost"] }
}
