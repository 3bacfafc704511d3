/// Delays that aim at what a profile shows: the test's own timeouts, and the moments just after its sends.
extension Profile {
    /// Makes a thread late until just after the end of a timed wait, which may be its own.
    func delayPastTimeout(limit: Int, _ random: inout RandomStream) -> Preemption? {
        let calls: [CodeSample] = testedProcesses.flatMap { $0.threads.flatMap(\.callSamples) }
        let waits: [CodeSample] = calls.filter { $0.timeout > 0 && $0.timeout + $0.timeout / 8 < limit }
        guard !waits.isEmpty else { return nil }
        // Each length counts once, so that the heartbeats of a runtime do not drown the test's single timeout.
        let length: Int = random.element(of: Set(waits.map(\.timeout.leadingZeroBitCount)).sorted())
        let wait: CodeSample = random.late(
            of: waits.filter { $0.timeout.leadingZeroBitCount == length }.sorted { $0.time < $1.time })
        let others: [CodeSample] = calls.filter { !$0.isOfThread(of: wait) }.sorted { $0.time < $1.time }
        let during: [CodeSample] = others.filter { (wait.time...wait.time + wait.timeout).contains($0.time) }
        // A thread that was waiting already is late when it wakes.
        let near: [CodeSample] =
            others.filter { $0.time < wait.time }.suffix(3) + during.prefix(random.magnitude(1, 256))
        let victim: CodeSample = near.isEmpty || random.number(below: 6) == 0 ? wait : random.element(of: near)
        let excess: Int = wait.timeout / 8 + random.number(below: wait.timeout)
        return victim.lateness(min(wait.timeout + excess, limit))
    }

    /// Makes a thread late right after it has sent something, so that the reply can overtake its next step.
    func delayAfterSend(by delay: Int, _ random: inout RandomStream) -> Preemption? {
        let senders: [(process: Process, count: Int)] = testedProcesses.map { process in
            (process, process.threads.flatMap(\.callSamples).map(\.sends).max() ?? 0)
        }.filter { $0.count > 0 }
        guard !senders.isEmpty else { return nil }
        let (process, count) = random.late(of: senders)
        var preemption: Preemption = Preemption(program: process.program, delay: delay)
        (preemption.process, preemption.sends) = (process.number, random.late(of: 1...count))
        return preemption
    }
}

extension CodeSample {
    fileprivate func isOfThread(of other: CodeSample) -> Bool {
        (program, process, thread) == (other.program, other.process, other.thread)
    }

    fileprivate func lateness(_ delay: Int) -> Preemption {
        var preemption: Preemption = Preemption(program: program, delay: delay - delay % Time.microsecond)
        (preemption.process, preemption.thread, preemption.calls) = (process, thread, calls)
        return preemption
    }
}
