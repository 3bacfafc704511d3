package import MeshCore

/// Gives an attachment without a role its first one, so that no name ever gets a second writer.
///
/// It follows any member that answers. Otherwise the cluster's replicated store decides, in which each name has the
/// number of its database permanently: the attachment that enters its own becomes the writer.
package struct Enrolment: Sendable {
    /// What the driver must do next.
    package enum Step: Equatable, Sendable {
        case wait(Obstacle)
        /// Reads the entry of the name; with a number, after entering that unless there is one.
        case consult(entering: UInt64?)
        /// The page size is that for a new file.
        case begin(RoleRecord, pageSize: Int?)
    }

    package enum Obstacle: Equatable, Sendable {
        case listening
        /// The name has no entry, and this attachment may not make one.
        case noDatabase
        /// The name has an entry, but no member has answered.
        case noMember
        case otherRelease(on: NodeID)
    }

    /// How long members get to answer, and the pause between two requests; they answer at once.
    private static var interval: Interval { .seconds(1) }

    private let member: UInt64
    private let database: UInt64
    private var nextProbe: Instant = .zero
    /// When the store may be consulted; `nil` until the node has delivered this attachment's own probe.
    private var nextConsultation: Instant?
    private var heard: (database: UInt64, pageSize: Int)?
    private var obstacle: Obstacle = .listening
    private var entry: UInt64?

    /// Takes two random numbers other than 0.
    package init(member: UInt64, database: UInt64) { (self.member, self.database) = (member, database) }

    /// Returns the message for all nodes, if one is due.
    package mutating func probe(at now: Instant) -> [UInt8]? {
        guard now >= nextProbe else { return nil }
        nextProbe = now + .milliseconds(250)
        return ReplicaMessage(
            database: 0, sender: member, receiver: 0, term: Term(), body: .status(ReplicaMessage.Status())
        ).encoded
    }

    package mutating func receive(_ content: [UInt8], from node: NodeID, at now: Instant) {
        guard let message = ReplicaMessage(decoding: content) else { return obstacle = .otherRelease(on: node) }
        if message.sender == member { nextConsultation = nextConsultation ?? now + Self.interval }
        guard case .status(let status) = message.body, message.database != 0,
            entry ?? message.database == message.database,
            status.pageSize > 0 || heard == nil
        else { return }
        heard = (message.database, status.pageSize)
    }

    /// Takes the answer of the store.
    package mutating func learn(entry: UInt64?) {
        self.entry = entry
        obstacle = entry == nil ? .noDatabase : .noMember
    }

    /// - Parameters:
    ///   - hasTables: Whether the file exists and has a table.
    ///   - mayFound: Whether it may become a new database.
    package mutating func step(hasTables: Bool, mayFound: Bool, at now: Instant) -> Step {
        if entry == database { return .begin(RoleRecord(member: member, founding: database), pageSize: nil) }
        if let existing = entry ?? heard?.database {
            let size: Int? = heard.flatMap { $0.pageSize > 0 ? $0.pageSize : nil }
            // An application must not go on writing to a file that will be replaced.
            return size != nil || hasTables
                ? .begin(RoleRecord(member: member, following: existing), pageSize: size) : .wait(.noMember)
        }
        if case .otherRelease = obstacle { return .wait(obstacle) }
        guard let time = nextConsultation, now >= time else { return .wait(obstacle) }
        nextConsultation = now + Self.interval
        return .consult(entering: mayFound ? database : nil)
    }
}
