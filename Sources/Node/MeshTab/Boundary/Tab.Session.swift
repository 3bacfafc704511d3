package import MeshCore
import MeshCryptography
import MeshDriver
import MeshPortable
import MeshRoom
import MeshSignalling

extension Tab {
    /// Starts and drives one tab for a host that exchanges only bytes with it.
    ///
    /// An input is the CBOR list of the wall-clock time, the elapsed time, both in microseconds, and the host's items.
    /// An output is the list of the elapsed time of the next deadline and the items for the host.
    package struct Session<Services: TabServices>: ~Copyable {
        /// A start that waits for the signature of its pass, the verification of its invitation, and any commit.
        private struct Start {
            var plan: Plan
            let key: PeerKey
            let expiry: UInt64
            /// The numbers of the requests that the host has yet to answer; `nil` stands for the commit.
            var unanswered: [Int64?]
        }

        /// How long the pass lasts that a tab grants itself, unless its invitation ends sooner.
        private static var passLifetime: UInt64 { 30 * 86_400 }

        private var start: Start?
        private var driver: NodeDriver<Node<Services>, RecordBuffer<Stable<Services>>>?
        private var database: Database<Services> = Database()
        /// The number of records up to the end of the commit in progress.
        private var committing: UInt64?
        /// When records that nothing waits for are committed, such as a peer's edits; a sync costs milliseconds.
        private var nextCommit: Instant = .zero
        private var erasureCount: Int = 0
        private var hasFailed: Bool = false
        private var recording: Recording?
        private var items: [CBOR] = []

        package init() {}

        /// Takes one input, and returns the output.
        package mutating func step(_ input: [UInt8]) -> [UInt8] {
            let batch = CBOR(decoding: Bytes(input)) ?? .null
            var requests: [Int64] = []
            do throws(Failure) {
                guard !hasFailed else { throw Failure("closed", "the node has failed before") }
                guard batch.elements.count == 3, case .list = batch[at: 2] else {
                    throw Failure("bad-argument", "an input must be CBOR, with two times and a list of items")
                }
                let now = ClockReading(wall: try Self.instant(batch[at: 0]), elapsed: try Self.instant(batch[at: 1]))
                for item in batch[at: 2].elements where !hasFailed {
                    if item[at: 0].isWord("call"), item[at: 2].isWord("recording") {
                        requests.append(try item[at: 1].integer())
                    } else {
                        try handle(item, at: now)
                    }
                }
                if !hasFailed { settle(at: now) }
            } catch {
                items.append(.failed(error))
            }
            if items.contains(where: { $0[at: 0].isWord("failed") }) { hasFailed = true }
            let time = hasFailed ? nil : driver?.nextDeadline
            let deadline = time.map { CBOR.integer($0.nanoseconds / 1_000 + 1) } ?? .null
            defer { items = [] }
            let output = CBOR.list([deadline, .list(items)]).encoding
            recording?.add(input, output: output)
            guard !requests.isEmpty else { return output }
            let absent = Failure("not-recording", "join with the option record to make a recording")
            let replies = requests.map { call in
                recording.map { CBOR.done(call, .bytes($0.bytes)) } ?? .error(call, absent)
            }
            return CBOR.list([deadline, .list(items + replies)]).encoding
        }

        /// Returns the hash of the applied edits of each channel that has no local edit in progress.
        package mutating func channelHashes() -> SortedMap<Bytes, UInt64> {
            var hashes = SortedMap<Bytes, UInt64>()
            driver?.configure { node in
                for name in node.channels.names {
                    if let channel = node.channels[name], channel.unreportedCount == 0 {
                        hashes[name] = channel.stateHash
                    }
                }
            }
            return hashes
        }

        private static func instant(_ value: CBOR) throws(Failure) -> Instant {
            guard case let time = try value.integer(), time >= 0, time < 1 << 52 else {
                throw Failure("bad-argument", "the clock is out of range")
            }
            return Instant(nanoseconds: time * 1_000)
        }

        private mutating func handle(_ item: CBOR, at now: ClockReading) throws(Failure) {
            let name = item[at: 0]
            if name.isWord("call"), item[at: 2].isWord("export") {
                items.append(.done(try item[at: 1].integer(), .bytes(database.snapshot)))
            } else if driver != nil {
                guard name.isWord("committed") else { return driver?.take(.command(.item(item)), at: now) ?? () }
                if let count = committing.take() { driver?.finishCommit(recordCount: count, at: now) }
            } else if name.isWord("link") {
                let (link, invitation) = try Self.parse(item[at: 1])
                let issuer = invitation.map { Bytes($0.issuer.bytes) }
                items.append(.item("link", [CBOR(optional: link.secret), CBOR(optional: issuer)]))
            } else if name.isWord("start"), start == nil {
                try prepare(item[at: 1], at: now)
            } else if name.isWord("answer") {
                try continueStart(try item[at: 1].integer(), item[at: 2].content, at: now)
            } else if name.isWord("committed") {
                try continueStart(nil, Bytes(), at: now)
            } else if name.isWord("call") {
                items.append(.error(try item[at: 1].integer(), Failure("not-ready", "the tab has not started")))
            }
        }

        /// Commits new records, and collects what the host must do; released frames may lead to more of both.
        private mutating func settle(at now: ClockReading) {
            var (released, isBusy) = ([CBOR](), driver != nil)
            while isBusy {
                isBusy = false
                driver?.settle(at: now)
                if committing == nil, isCommitDue(at: now), let commit = driver?.beginCommit(at: now) {
                    nextCommit = now.elapsed + .seconds(2)
                    var erasures = 0
                    driver?.configure { erasures = $0.erasureCount }
                    committing = commit.recordCount
                    items.append(database.commit(commit.records, erases: erasures != erasureCount))
                    erasureCount = erasures
                }
                while let effect = driver?.nextOutgoingEffect() {
                    isBusy = true
                    switch effect {
                    case .send(let frame, to: let peer): driver?.take(.command(.transmit(frame, to: peer)), at: now)
                    case .output(let item): released.append(item)
                    }
                }
            }
            var immediate: [CBOR] = []
            driver?.configure { immediate = $0.takeItems() }
            items += immediate + released
        }

        private mutating func isCommitDue(at now: ClockReading) -> Bool {
            var (isAwaited, isWhole) = (false, true)
            driver?.configure { node in
                isWhole = node.unsignedCalls.isEmpty
                if isWhole { swap(&isAwaited, &node.awaitsDisk) }
            }
            return isWhole && (isAwaited || now.elapsed >= nextCommit)
        }

        // MARK: - Starting

        private static func parse(_ text: CBOR) throws(Failure) -> (RoomLink, Room.Pass?) {
            let (link, bytes): (RoomLink, Bytes)
            bytes = try text.string()
            do throws(RoomLink.Problem) { link = try RoomLink(parsing: bytes) } catch {
                throw Failure("bad-link", explained: Bytes(error.description))
            }
            guard link.secret != nil else { throw Failure("bad-link", "the link has no secret; copy the whole link") }
            do throws(Room.Failure) { return (link, try Room.Pass.invitation(in: link)) } catch { throw Failure(error) }
        }

        private mutating func prepare(_ options: CBOR, at now: ClockReading) throws(Failure) {
            if options["record"].isTrue { recording = Recording(hasServices: !Services.features.isEmpty) }
            let (link, key, secretKey) = (
                try Self.parse(options["link"]).0, try options["key"].key(), try options["secretKey"].key()
            )
            let invitation: Room.Pass
            do throws(Room.Failure) { invitation = try Room.Pass(link: link, secretKey: secretKey) } catch {
                throw Failure(error)
            }
            guard !invitation.isExpired(at: now.wall) else { throw Failure(Room.Failure(.passExpired)) }
            // Otherwise the node would start empty, or repeat the random numbers of its last start.
            guard case .list = options["stored"], options["seed"].content?.count == 8 else {
                throw Failure("bad-argument", "a start needs the list stored, and a seed of 8 bytes")
            }
            database = try Database(loading: try options["stored"].strings())
            let seed = try options["seed"].string().slice.reduce(0 as UInt64) { $0 << 8 | UInt64($1) }
            var plan = Plan(pass: invitation, invitation: invitation, link: link, random: Random(seed: seed))
            plan.about = try options["about"].optionalString() ?? Bytes()
            guard plan.about.count <= 1_024 else { throw Failure("too-large", "the name is too long") }
            plan.hasMedia = options["media"].isTrue
            plan.extendsServices = Services.isWhole && options["extended"].isTrue
            let signalling = options["signalling"]
            plan.signalling = signalling.isWord("manual") ? .manual : signalling.isWord("local") ? .local : .hub
            let expiry = UInt64(now.wall.nanoseconds / 1_000_000_000) + Self.passLifetime
            let operations = [invitation.request(for: key, role: .writer, expiry: expiry)] + invitation.verifications
            for (index, operation) in operations.enumerated() {
                guard let request = CBOR.request(operation, withSecret: true) else { throw Self.forged }
                items.append(request.numbered(Int64(index)))
            }
            let commitCount = try mergeOthers(options, into: Room.id(of: key), at: now.wall)
            var unanswered: [Int64?] = commitCount > 0 ? [nil] : []
            for index in operations.indices { unanswered.append(Int64(index)) }
            start = Start(plan: plan, key: key, expiry: expiry, unanswered: unanswered)
        }

        /// Adds the data of the profile's other tabs and of an import, and returns the number of commits.
        private mutating func mergeOthers(_ options: CBOR, into id: NodeID, at now: Instant) throws(Failure) -> Int {
            var others: [Database<Services>] = []
            if let imported = options["import"].content {
                guard let other = try? Database<Services>(loading: [imported]) else {
                    throw Failure("bad-argument", "the import is damaged, or is from a newer version of the library")
                }
                others.append(other)
            }
            for values in options["others"].elements {
                do throws(Failure) { others.append(try Database(loading: try values.strings())) } catch {
                    items.append(.item("unmerged", [.text(error.code), .text(error.message)]))
                }
            }
            var (merged, records) = (database, [Record]())
            for other in others {
                let added = merged.records(merging: other, into: id, at: now)
                merged.apply(added)
                records += added
            }
            guard !records.isEmpty else { return 0 }
            items.append(database.commit(records, erases: false))
            return 1
        }

        private static var forged: Failure { Failure(Room.Failure(.badLink, "its token is not authentic")) }

        private mutating func continueStart(_ number: Int64?, _ answer: Bytes?, at now: ClockReading) throws(Failure) {
            guard var next = start else { return }
            guard let index = next.unanswered.firstIndex(of: number) else {
                throw Failure("bad-argument", "the host has answered a request that is not open")
            }
            guard let answer else { throw number == 0 ? .cryptography : Self.forged }
            if number == 0 {
                next.plan.pass = next.plan.invitation.granting(
                    next.key, role: .writer, expiry: next.expiry, signature: answer)
            }
            next.unanswered.remove(at: index)
            start = next
            guard next.unanswered.isEmpty else { return }
            var node = Node<Services>(next.plan)
            node.restore(database.stable)
            driver = NodeDriver(node, recordStore: RecordBuffer())
            driver?.take(.restarted, at: now)
        }
    }
}

extension Tab.Node {
    /// Changes whenever a record discards deleted data.
    fileprivate var erasureCount: Int { channels.names.reduce(0) { $0 + (channels[$1]?.erasureCount ?? 0) } }
}
