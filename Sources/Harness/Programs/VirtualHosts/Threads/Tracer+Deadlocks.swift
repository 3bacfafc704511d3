/// A number of calls and a time, since which a host is watched for a deadlock.
struct Mark {
    var calls: Int = 0
    var time: Int = 0
}

/// Noticing that only timers still run, and telling what each thread waits for.
extension Tracer {
    /// A stall lasts as long as the default timeout of `go test`, and for calls that take a few real seconds.
    private static let stall: Mark = Mark(calls: 100_000, time: 600 * Time.second)
    /// A longer timeout stands for none, as that of a day in the JVM does.
    private static let longestTimeout: Int = 3_600 * Time.second

    /// Notes output, a change of a file, a message, or the start or end of a thread.
    func noteActivity() { lastActivity = Mark(calls: callCount, time: now) }

    private func isOld(_ mark: Mark) -> Bool {
        callCount - mark.calls >= Self.stall.calls && now - mark.time >= Self.stall.time
    }

    func reportStall() {
        if isOld(lastCycleSearch) {
            lastCycleSearch = Mark(calls: callCount, time: now)
            if hasCycle { return events.append(.threads(.stalled(isCertain: true))) }
        }
        guard isOld(lastActivity) else { return }
        let waiting: [TracedThread] = threads.filter { $0.wait != nil && now - $0.lastCallTime >= Self.stall.time }
        func remaining(_ thread: TracedThread) -> Int { thread.call.deadline.map { clock.time(of: $0) - now } ?? .max }
        let hasStuckThread: Bool = waiting.contains { $0.call.number == .futex }
        if hasStuckThread, waiting.allSatisfy({ remaining($0) > Self.longestTimeout }) {
            events.append(.threads(.stalled(isCertain: hasCycle)))
        }
        noteActivity()
    }

    private var hasCycle: Bool {
        threads.contains { start in
            sequence(first: start) { self.awaitedThread(of: $0)?.thread }.dropFirst().prefix(threads.count)
                .contains { $0 === start }
        }
    }

    /// The thread that holds a lock of the C library for which another waits without a timeout, or that it joins.
    private func awaitedThread(of thread: TracedThread) -> (thread: TracedThread, isJoined: Bool)? {
        guard thread.wait != nil, thread.call.number == .futex, thread.call.deadline == nil else { return nil }
        func sibling(_ id: Int) -> TracedThread? { thread.process.threads.first { $0.id == id } }
        let memory: [UInt8] = thread.read(thread[.word], 16)
        let word: Int = memory.field(at: 0, size: 4)
        if thread.futexOperation == .lock { return sibling(word & FutexFlag.owner).map { ($0, false) } }
        // A mutex with waiters has the word 2, its owner, and its number of users.
        if word == 2, thread.futexOperation == .wait, memory.field(at: 12, size: 4) > 0 {
            return sibling(memory.field(at: 8, size: 4)).map { ($0, false) }
        }
        // The kernel clears the id in the thread's control block, which is in no private futex.
        guard !thread[.operation].has(FutexFlag.isPrivate), let other = sibling(word), other !== thread else {
            return nil
        }
        return (other, true)
    }

    func describeThreads() {
        isHalted = true
        for thread in threads {
            var report: ThreadReport = thread.report(at: now)
            report.activity = activity(of: thread)
            events.append(.threads(.described(report)))
        }
    }

    private func activity(of thread: TracedThread) -> String {
        guard let wait = thread.wait else { return "can run" }
        if let (other, isJoined) = awaitedThread(of: thread) {
            let holder: String = other === thread ? "it" : "thread \(other.number)"
            return isJoined ? "waits for the end of \(holder)" : "waits for a mutex that \(holder) holds"
        }
        let subject: String =
            switch wait {
            case .futex: "for a lock or a condition"
            case .descriptors, .reading, .input: "in \(thread.callText)"
            case .child, .vfork: "for a child process"
            case .lastExit: "for the other threads to end"
            case .nothing where thread.call.deadline != nil: "for a timer"
            case .nothing, .signal: "for a signal"
            case .anything, .fileLock, .sync: "in \(thread.callText)"
            }
        return "waits \(subject)" + (thread.call.deadline == nil || subject == "for a timer" ? "" : ", with a timeout")
    }

    /// Has the runtimes of Java, Go and Python print their stacks, which mean more than those of the machine.
    ///
    /// - Parameter id: The thread whose stack matters most; 0 for all.
    func dumpStacks(of id: Int) {
        for process in processes {
            let target: TracedThread? = id == 0 ? process.threads.first : process.threads.first { $0.id == id }
            guard let target, let signal = dumpSignal(of: target) else { continue }
            let isJava: Bool = process.code.regions.contains { $0.file.hasSuffix("libjvm.so") }
            // The others must not change what is shown. Java needs them, and must stop the target before it ends.
            for thread in isJava ? [target] : process.threads {
                thread.lateUntil = now + (isJava ? 10 * Time.millisecond : Time.second)
            }
            let receiver: TracedThread = isJava ? process.threads[0] : target
            receiver.lateUntil = 0
            system(.tgkill, process.id, receiver.id, signal)
            alert(receiver)
            events.append(.threads(.dumps(process: process.id)))
        }
    }

    private func dumpSignal(of thread: TracedThread) -> Int? {
        let caught: Int = thread.signalActions.caught
        thread.process.code.refresh(of: thread)
        let files: [Substring] = thread.process.code.regions.compactMap { $0.file.split(separator: "/").last }
        let isPython: Bool = files.contains { $0.hasPrefix("python") || $0.hasPrefix("libpython") }
        if isPython { return caught.has(Signal.bit(Signal.abort)) ? Signal.abort : nil }
        // Go catches nearly every signal. Its own tool only waits for the test, whose output it prints.
        let isGo: Bool = caught.nonzeroBitCount > 40 && thread.process.name != "go"
        return (isGo || files.contains("libjvm.so")) && caught.has(Signal.bit(Signal.quit)) ? Signal.quit : nil
    }
}
