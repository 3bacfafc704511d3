import MeshCore
import MeshCryptography
import MeshSignalling

extension Room.Network {
    /// What to do once some cryptographic requests are answered.
    enum Task: Sendable {
        case proof(UInt64)
        case greet(connection: UInt32)
        case admit(connection: UInt32, Room.Profile)
        case publish(Room.Announcement)
        case accept(Room.Announcement, from: NodeID)
        case forward(Room.RoutedFrame)
        case deliver(Room.RoutedFrame, incarnation: UInt64)
    }

    /// The tasks that wait for answers; they finish in order, so that signing does not reorder frames.
    struct JobQueue: Sendable {
        struct Job: Sendable {
            let task: Task
            /// One bit for each request that is not answered.
            var unanswered: UInt8
            /// The last result; `nil` once a request has failed.
            var result: Bytes? = Bytes()
        }

        var entries: Ring<Job> = Ring()
        /// The number of the oldest job; a request's id is its job's number and three bits for its place there.
        var first: UInt64 = 0

        /// Whether frames of peers must be dropped instead of adding a job.
        var isFull: Bool { entries.count >= 4_096 }
    }

    /// Requests 1 to 8 operations.
    mutating func enqueue(_ task: Task, _ operations: [Cryptography.Operation]) {
        let number = jobs.first + UInt64(jobs.entries.count)
        jobs.entries.append(JobQueue.Job(task: task, unanswered: .max >> UInt8(8 - operations.count)))
        for (index, operation) in operations.enumerated() {
            outputs.append(.cryptography(Cryptography.Request(id: number << 3 | UInt64(index), operation)))
        }
    }

    mutating func handle(_ answer: Cryptography.Answer) {
        let offset = (answer.id >> 3) &- jobs.first
        guard offset < UInt64(jobs.entries.count) else { return }
        var job = jobs.entries[Int(offset)]
        job.unanswered &= ~(1 << UInt8(answer.id & 7))
        if job.result != nil { job.result = try? answer.result.get() }
        jobs.entries[Int(offset)] = job
        while jobs.entries.first?.unanswered == 0, let job = jobs.entries.popFirst() {
            jobs.first += 1
            finish(job.task, job.result)
        }
    }

    private mutating func finish(_ task: Task, _ result: Bytes?) {
        switch task {
        case .proof(let id):
            stepHub(.signed(Cryptography.Answer(id: id, result.map { .success($0) } ?? .failure(.unavailable))))
        case .greet(let number): sendHello(on: number, signature: result)
        case .admit(let number, let profile): finishHandshake(on: number, with: profile, isAuthentic: result != nil)
        case .publish(let announcement): publish(announcement, signature: result)
        case .accept(let announcement, from: let peer):
            if !verifying.isEmpty { verifying.removeFirst() }
            if result != nil { accept(announcement, from: peer) }
        case .forward(var routed):
            guard let result else { return droppedFrames += 1 }
            routed.signature = result
            forward(routed)
        case .deliver(let routed, let incarnation):
            if result != nil { deliver(routed, incarnation: incarnation) } else { droppedFrames += 1 }
        }
    }
}
