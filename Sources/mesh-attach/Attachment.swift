import FoundationEssentials
import Glibc
import MeshCore
import MeshTables

/// Keeps a database equal to those of other nodes, as a view of a channel of a running node.
///
/// The channel signs, stores and delivers the changes. They leave its ``Board`` when every database has taken them.
struct Attachment {
    /// The seconds between two reports of what was taken; every batch of a channel leaves its name behind.
    private static let tidyPause = 30.0
    /// Behind this many exchanges in quick succession there is one a second.
    private static let burst = 20.0

    private let path: String
    private let database: SharedDatabase
    private let board: Board
    private let inbox: Inbox
    private var id: NodeID { database.author }

    private var card: Card
    /// Whether the board has the card.
    private var isCardThere = false
    private var others = Others()
    private var outbox = Outbox()
    /// What needs no letter, because it has one or all others have it.
    private var published = Progress()
    /// What all others had taken when letters were last written, and who they were.
    private var shared = Progress()
    private var sharers: Set<NodeID> = []
    private var assembly = Assembly()
    /// Batches that could not be taken yet.
    private var arrived: [Batch] = []
    private var state: Bytes?
    /// What the state waits for.
    private var obstacle: String?
    /// The keys with parts of this database's state, and the processes that it was written for.
    private var stateKeys: Set<String> = []
    private var served: Set<UInt64> = []

    /// Times in seconds since the start of the system.
    private var tidyTime = 0.0
    private var retryTime = 0.0
    private var sendTime = -Double.infinity
    private var complaint = ""

    private static var wallTime: UInt64 { UInt64(max(0, Date().timeIntervalSince1970)) }

    init(folder: String, database: SharedDatabase, path: String, name: String) {
        self.database = database
        self.board = Board(folder: folder, name: name)
        self.inbox = Inbox(board)
        self.path = URL(fileURLWithPath: path).standardizedFileURL.path
        self.card = Card(place: Bytes("\(ProcessInfo.processInfo.hostName):\(self.path)"))
    }

    /// Runs until the process ends.
    mutating func run() -> Never {
        while true {
            let mail = inbox.take()
            let now = ProcessInfo.processInfo.systemUptime
            do {
                read(mail, at: now)
                if let failure = mail.failure { throw Board.Absence(folder: board.folder, reason: failure) }
                if now >= sendTime, try database.hasChanged() || now >= retryTime {
                    retryTime = now + 1
                    try takeArrived()
                    try send(at: now)
                    let reasons = try database.heldBack.filter { !$0.contains("batch") } + (obstacle.map { [$0] } ?? [])
                    say(reasons.isEmpty ? "" : "changes of others wait for \(reasons.joined(separator: ", "))")
                }
            } catch {
                say("\(error)")
                retryTime = now + 1
            }
            usleep(20_000)
        }
    }

    /// Prints each reason once.
    private mutating func say(_ text: String) {
        if text != complaint, !text.isEmpty { Output.print(text) }
        complaint = text
    }

    // MARK: - What others have written

    private mutating func read(_ mail: Inbox.Mail, at now: Double) {
        if !mail.isEmpty { retryTime = now }
        if mail.isNew {
            // The node may have lost what was written to it.
            (outbox, published, shared, isCardThere) = (Outbox(), Progress(), Progress(), false)
            (stateKeys, served, tidyTime) = ([], [], now)
            others.forgetKeys()
        }
        for (key, value) in mail.values {
            let parts = key.split(separator: "/")
            guard let author = parts.first.flatMap({ UInt64($0) }).map({ NodeID($0) }) else { continue }
            if author == id {
                if parts.count == 1, value.isEmpty { isCardThere = false }
                if parts.count == 2, let number = Int(parts[1]) { outbox.note(number, isThere: !value.isEmpty) }
                if parts.count == 3, !value.isEmpty { stateKeys.insert(key) }
                continue
            }
            others.note(key, of: author, isThere: !value.isEmpty)
            if parts.count == 1 {
                others.note(card: value, of: author, at: Self.wallTime)
            } else if let letter: Letter = Text.decode(value) {
                let isState = parts.count == 3
                if isState, card.asked != author { continue }
                for part in letter.parts {
                    guard let bytes = assembly.add(part) else { continue }
                    if isState { state = bytes } else if let batch = try? Batch(bytes.storage) { arrived.append(batch) }
                }
            }
        }
    }

    private mutating func takeArrived() throws {
        obstacle = nil
        do {
            // Also without new ones: those that wait for a column may have it by now.
            if try !arrived.isEmpty || !database.heldBack.isEmpty { try database.take(arrived) }
        } catch TablesError.malformed {
            // Those of a newer build wait in their letters until this one is replaced.
            for batch in arrived {
                do { try database.take([batch]) } catch TablesError.malformed(let error) { say("\(error)") }
            }
        }
        arrived = []
        guard let state else { return }
        do {
            try database.begin(with: state)
            self.state = nil
        } catch TablesError.heldBack(let reason) {
            obstacle = reason
        } catch TablesError.forgotten {
            self.state = nil
            say(
                """
                this database and others have forgotten changes that the other side lacks, because they were apart for \
                too long: end this program, and begin here with a copy of one of their files
                """)
        }
    }

    // MARK: - What others get

    private mutating func send(at now: Double) throws {
        if card.home.isEmpty { card.home = Bytes("\(try board.node) \(path)") }
        others.review(home: card.home, at: Self.wallTime)
        let progress = try database.progress
        // A card is older than the latest changes of its own database.
        let holders = others.cards.map { $0.value.progress.without($0.key).joined(with: progress.only($0.key)) }
        let isTidy = now - tidyTime > Self.tidyPause
        let isDone = try fillOutbox(for: holders)
        if isTidy {
            if !holders.isEmpty { outbox.remove(heldBy: shared) }
            try database.forget(heldBy: holders)
        }
        let new = try newCard(progress, isTidy: isTidy)
        let askers = Set(others.cards.values.filter { $0.asked == id }.map { $0.run })
        let stateWrites = try stateWrites(for: askers)
        var writes: [Board.Write] = new.map { [("\(id.rawValue)", Text.encode($0))] } ?? []
        writes += outbox.changed.sorted().map { ("\(id.rawValue)/\($0)", outbox.letter($0).map { Text.encode($0) }) }
        writes += stateWrites + (isTidy ? others.leftovers.map { ($0, nil) } : [])
        try board.write(writes)

        outbox.noteWritten()
        for (key, value) in stateWrites { if value == nil { stateKeys.remove(key) } else { stateKeys.insert(key) } }
        served = askers
        if let new { (card, isCardThere) = (new, true) }
        if isTidy { tidyTime = now }
        if !isDone { retryTime = now } else if !writes.isEmpty { sendTime = max(sendTime, now - Self.burst) + 1 }
    }

    /// The card, if it has something to tell now.
    private func newCard(_ progress: Progress, isTidy: Bool) throws -> Card? {
        var new = card
        new.progress = progress
        new.forgotten = try database.forgotten
        new.asked = others.cards.sorted { $0.key < $1.key }.first { !progress.covers($0.value.forgotten) }?.key
        new.time = Self.wallTime
        // Own changes are in the letters.
        let isNews =
            new.forgotten != card.forgotten || new.progress.without(id) != card.progress.without(id)
            || new.time > card.time + 86_400
        return !isCardThere || new.asked != card.asked || isTidy && isNews ? new : nil
    }

    /// Makes letters with what others lack.
    ///
    /// - Returns: Whether there are no more.
    private mutating func fillOutbox(for holders: [Progress]) throws -> Bool {
        let present = Set(others.cards.keys)
        for author in present.subtracting(sharers) {
            others.cards[author].map { Output.print("\($0.place) is attached as well") }
        }
        defer { sharers = present }
        guard let first = holders.first else { return true }
        let shared = holders.reduce(first) { $0.shared(with: $1) }
        // Somebody new lacks more, or the letters of a database will be deleted.
        if !shared.covers(self.shared) || !sharers.isSubset(of: present) { published = published.shared(with: shared) }
        self.shared = shared
        published = published.joined(with: shared).joined(with: try database.forgotten)
        while outbox.changed.count < 256 {
            let batches = try database.batches(after: published)
            if batches.isEmpty { return true }
            for batch in batches {
                published[batch.author] = batch.stamp
                // Others write letters with their own batches. Those of a former name of this file have no writer left.
                if batch.author == id || !present.contains(batch.author) { outbox.add(batch) }
            }
        }
        return false
    }

    /// Writes the whole state for a database that begins to ask for it, and deletes it when none does.
    private func stateWrites(for askers: Set<UInt64>) throws -> [Board.Write] {
        guard askers.isEmpty || !askers.isSubset(of: served) else { return [] }
        let parts = askers.isEmpty ? [] : Letter.parts(of: try database.state(), id, .random(in: 1 ... .max))
        let writes: [Board.Write] = parts.map { ("\(id.rawValue)/state/\($0.place)", Text.encode(Letter([$0]))) }
        return writes + stateKeys.subtracting(writes.map { $0.key }).sorted().map { ($0, nil) }
    }
}
