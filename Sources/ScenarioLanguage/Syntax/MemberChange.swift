import MeshCore

extension Scenario {
    /// A change of the Raft group's members, which its leader carries out.
    public enum MemberChange: Equatable, Sendable {
        /// New members: `add n4`, `add n4 as learner`, `add n4, n5 explicitly`.
        case add(Target, MemberRole, isExplicit: Bool)

        /// Learners that become voters: `promote n4`.
        case promote(Target, isExplicit: Bool)

        /// Voters that become learners: `demote n1`.
        case demote(Target, isExplicit: Bool)

        /// Members that are removed: `remove leader`.
        case remove(Target, isExplicit: Bool)

        /// Makes exactly these nodes the voters, and removes all other voters: `change voters to n2, n3, n4`.
        case voters(Target, isExplicit: Bool)

        /// Ends a joint configuration that was entered `explicitly`: `leave joint`.
        case leaveJoint
    }

    /// The role of a new member.
    public enum MemberRole: UInt8, Equatable, Sendable, CaseIterable {
        /// Votes immediately.
        case voter

        /// Receives the log but does not vote.
        case learner

        /// A learner that becomes a voter as soon as it has caught up.
        case promotable

        /// Votes but stores no commands.
        case witness
    }
}

extension Scenario.MemberChange {
    static var forms: [(action: Scenario.Action, effect: String)] {
        let n4 = Scenario.Target.node(NodeID(4))
        return [
            (.members(.add(n4, .voter, isExplicit: false), on: nil), "adds a voter"),
            (
                .members(.add(n4, .learner, isExplicit: false), on: nil),
                "adds a `learner`, a `promotable` learner that votes as soon as it has caught up, or a `witness`"
            ),
            (.members(.promote(n4, isExplicit: false), on: nil), "turns learners that have caught up into voters"),
            (.members(.demote(n4, isExplicit: false), on: nil), "turns voters into learners"),
            (.members(.remove(n4, isExplicit: false), on: nil), "removes members"),
            (
                .members(.voters(.nodes(from: NodeID(2), to: NodeID(4)), isExplicit: false), on: nil),
                "makes exactly these nodes the voters and removes all other voters"
            ),
            (.members(.leaveJoint, on: nil), "ends a joint phase that was entered `explicitly`"),
        ]
    }

    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.MemberChange {
        switch self {
        case .add(let target, let role, let isExplicit):
            let target = try c.target(target, after: "add")
            let isPresent = try c.option("as", role != .voter)
            return try .add(
                target, isPresent ? c.choice(role, among: Keywords.memberRoles, "a role such as \"learner\"") : .voter,
                isExplicit: c.option("explicitly", isExplicit))
        case .promote(let target, let isExplicit):
            return try .promote(c.target(target, after: "promote"), isExplicit: c.option("explicitly", isExplicit))
        case .demote(let target, let isExplicit):
            return try .demote(c.target(target, after: "demote"), isExplicit: c.option("explicitly", isExplicit))
        case .remove(let target, let isExplicit):
            return try .remove(c.target(target, after: "remove"), isExplicit: c.option("explicitly", isExplicit))
        case .voters(let target, let isExplicit):
            return try .voters(
                c.target(target, after: "change voters to"), isExplicit: c.option("explicitly", isExplicit))
        case .leaveJoint: return try c.words("leave joint", self)
        }
    }
}
