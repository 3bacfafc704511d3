import MeshCore

/// Runs the programs of one host, one thread at a time and under virtual time.
///
/// The real kernel does whatever neither waits nor reveals time or randomness. The tracer emulates the rest, in the
/// files under `Calls/`. A thread that would block stays in its stop until the tracer finds that it can continue.
///
/// Its invariants:
/// 1. While the tracer runs, every thread is stopped. While a thread runs, the tracer only waits for it.
/// 2. No call blocks in the kernel. A call that ``CallFilter`` lets pass cannot wait, and one that the tracer passes is
///    ready, and runs before any other thread does.
/// 3. Every decision follows from the seed and the requests. Real time only decides which ``Counter`` the tracer asks
///    for, and real addresses, inode numbers and orders of the kernel never reach a decision or the digest.
/// 4. A living thread is in exactly the ``WaitQueues`` that its ``TracedThread/wait`` names. Waking it early is always
///    safe, because its call is then handled again from its start and ``PendingCall/progress``.
/// 5. The tracer holds a copy of a program's descriptor only during a call, so closing it has its usual effect. The
///    disk opens files anew.
/// 6. Before a thread is chosen, the network has seen all that programs have done with their sockets.
/// 7. A dying process is gone before any other thread runs.
/// 8. What is not simulated is refused, or reported by ``reportLeak(_:by:)``.
final class Tracer {
    let settings: HostSettings
    var conditions: HostConditions = HostConditions()
    var clock: ClockPage
    /// In the order of their creation.
    var processes: [TracedProcess] = []
    var threads: [TracedThread] = []
    var threadsByID: [Int: TracedThread] = [:]
    /// How many threads have started.
    var threadCount: Int = 0
    /// How often a process has started, stopped, continued or ended.
    var processChanges: Int = 0
    let queues: WaitQueues
    var timers: [VirtualTimer] = []
    /// Those of them that count processor time, and are set.
    var processorTimers: [VirtualTimer] = []
    var timerDeadlines: DeadlineQueue<VirtualTimer> = DeadlineQueue()
    var processor: Processor = Processor()
    /// The executables at which ``warnOfRandomDevice(in:)`` has looked.
    var searchedPrograms: Set<FileID> = []
    /// The paths that were given to ``reportInput(_:below:)``.
    var inputs: Set<[UInt8]> = []
    /// The same for ``reportLookup(by:reads:)``.
    var lookups: Set<[UInt8]> = []
    /// What ``HostAction/reuseSetup`` takes, and when that setup ends.
    var preparedDisk: PreparedDisk?
    var setupEnd: Int?
    let mounts: Mounts
    /// The index of the interface that has the address of the host.
    let interface: Int
    let files: VirtualFiles
    let network: Network
    let disk: Disk?
    var streams: StandardStreams
    var identities: FileIdentities

    var scheduling: RandomStream
    /// The randomness that programs get.
    var entropy: RandomStream
    var events: [HostEvent] = []
    var digest: Digest = Digest()
    /// When the last random preemption was planned.
    var lastPlanTime: Int = 0
    /// Whether no thread may run in the rest of this step.
    var isHalted: Bool = false
    /// The stops at disk calls that are still to be reported, one per step; no thread runs until then.
    var stops: [HostEvent] = []
    /// The rest of the turn that a stop has interrupted.
    var interruptedSlice: Slice?
    /// The most calls that a thread makes before another one may run; it varies with the seed.
    let longestSlice: Int
    /// The thread that must run next, because a signal is meant for it.
    var preferredThread: TracedThread?
    var claims: Claims = Claims()
    /// The threads that have yet to try after a ``handOver(_:from:)``.
    var servedThreads: [TracedThread] = []
    /// The number of calls since all threads were last blocked.
    var busyCalls: Int = 0
    /// The new threads that have stopped before their parents reported them.
    var earlyChildren: Set<Int> = []
    /// Whether anything has happened that can make a descriptor ready.
    var mayHaveChangedFiles: Bool = false
    var hasNamedPipes: Bool = false
    /// Where any process has had a mapping of the disk that `mprotect` could make writable: the length by address.
    var protectedMappings: [Int: Int] = [:]
    /// The memory for the results of `epoll_wait`.
    var readyEvents: Buffer = Buffer(count: 0)
    /// The limit on open files that programs get.
    let fileLimit: Buffer = Buffer(count: 16)
    /// How many processes have had each name.
    var programCounts: [String: Int] = [:]
    /// Those of the settings, and of later actions.
    var preemptions: [Preemption]
    var preempting: RandomStream
    var sampler: Sampler = Sampler()
    /// The end of the latest preemption, and the longest timeout that has expired during it.
    var lateness: (end: Int, timeout: Int) = (0, 0)
    var counters: [Counter] = []
    var backlog: Backlog = Backlog()
    /// Whether ``ThreadEvent/computes`` was reported.
    var hasComputed: Bool = false
    /// See ``HostResponse/mayHang``.
    var mayHang: Bool = false
    /// The real time since which the running thread has neither stopped nor computed.
    var blockedSince: Int?
    /// The Unix sockets that its programs have given a path.
    var boundSockets: Set<FileID> = []
    var callCount: Int = 0
    var lastActivity: Mark = Mark()
    var lastCycleSearch: Mark = Mark()
    private var damage: [DiskDamage] = []
    private var leaks: Set<String> = []
    private var hasFailed: Bool = false

    init(_ settings: HostSettings, _ owner: Owner?) throws(SetupError) {
        self.settings = settings
        let realStart = FileIdentities.realDate
        (mounts, interface) = try Namespaces.prepare(settings, owner)
        identities = FileIdentities(
            realStart: realStart, disk: settings.hasDisk ? FileStatus(path: ".")?.id.device : nil)
        queues = try WaitQueues()
        clock = try ClockPage(now: 0)
        files = try VirtualFiles()
        scheduling = RandomStream(seed: settings.seed, purpose: 1)
        entropy = RandomStream(seed: settings.seed, purpose: 2)
        preemptions = settings.preemptions
        preempting = RandomStream(seed: settings.seed, purpose: 8)
        network = Network(address: settings.address, seed: settings.seed)
        disk = settings.hasDisk ? Disk(settings) : nil
        streams = StandardStreams(settings)
        longestSlice = [2, 8, 32, 256][scheduling.number(below: 4)]
        let (openFiles, coreSize) = (7, 4)
        system(.getrlimit, openFiles, fileLimit)
        system(.setrlimit, openFiles, [fileLimit[1], fileLimit[1]])
        system(.setrlimit, coreSize, [0, 0])
        // The instruction `rdtsc` then raises a signal in programs. With the same setting in the tracer, which never
        // uses it, the processor need not change it at every stop.
        let (setCounterMode, raisesSignal) = (26, 2)
        system(.prctl, setCounterMode, raisesSignal)
        try SetupError.check(min(system(.pidfd_getfd, -1) - Errno.badDescriptor, 0), "copy descriptors")
    }

    var now: Int { clock.now }

    func step(_ request: HostRequest) -> HostResponse {
        if conditions.preempts, !request.conditions.preempts { dropRandomPlans() }
        conditions = request.conditions
        disk?.conditions = conditions
        network.faults.active = conditions.transferFaults
        let knownFaults = network.faults.effective.count
        clock.now = max(now, request.time)
        clock.epoch = conditions.epoch
        disk?.log.advance(to: now)
        isHalted = hasFailed
        for action in request.actions { perform(action) }
        let wakeTime = run(from: request.time)
        if settings.reportsStalls { reportStall() }
        defer { events = [] }
        // A fault comes first, because it may explain an exit.
        events.insert(contentsOf: (disk?.takeFaults() ?? []).map { .fault($0) }, at: 0)
        for fault in network.faults.effective.dropFirst(knownFaults) { events.append(.transferFault(fault)) }
        events += network.takePackets().map { .packet($0) }
        if !stops.isEmpty { events.append(stops.removeFirst()) }
        var response = HostResponse(events: events, wakeTime: hasFailed ? nil : wakeTime, digest: digest.value)
        swap(&response.damage, &damage)
        (response.processCount, response.mayHang) = (processes.count, mayHang && !processes.isEmpty)
        return response
    }

    private func perform(_ action: HostAction) {
        mayHaveChangedFiles = true
        switch action {
        case .launch(let number, let arguments): launch(number, arguments)
        case .terminate(let number):
            for process in processes where process.command == number { system(.kill, -process.id, Signal.terminate) }
            noteSignals()
        case .resetConnections: network.resetConnections(at: now)
        case .reuseSetup: reuseSetup()
        case .endSetup: endSetup()
        case .packet(let packet):
            network.receive(packet, at: now)
            queues.retrying.noteStep(at: now)
        case .input(let bytes): provideInput(bytes)
        case .completeSync(let number): completeSync(number)
        case .kill: killAll()
        case .powerFailure(let tears): losePower(tears: tears)
        case .syncDisk: disk?.syncEverything()
        case .wipeDisk: wipeDisk()
        case .saveDisk: saveDisk()
        case .restoreDisk:
            restoreDisk()
            // The power failure before it only served to stop the host.
            if damage.last?.cause == .powerFailure { damage.removeLast() }
        case .corruptDisk:
            if corrupt(matching: nil) == nil { fail("the disk held nothing to damage") }
        case .corruptFile(let pattern):
            let byte = corrupt(matching: pattern)
            events.append(.corrupted(path: byte?.path, offset: byte?.offset ?? 0))
        case .detach: detach()
        case .describeThreads: describeThreads()
        case .dumpStacks(let id): dumpStacks(of: id)
        case .preempt(let preemption): add(preemption)
        case .count(let counter): add(counter)
        case .terminateAll: terminateAll()
        case .killProcess(let text): killProcess(containing: text)
        }
    }

    private func corrupt(matching pattern: String?) -> (path: String, offset: Int)? {
        guard let byte = disk?.corrupt(matching: pattern) else { return nil }
        let text = "\(byte.path) has a flipped bit in byte \(byte.offset)"
        damage.append(DiskDamage(cause: .bitRot, time: now, files: [text]))
        return byte
    }

    private func losePower(tears: Bool) {
        network.forgetConnections()
        killAll()
        guard let disk else { return }
        let forgotten: [String] =
            settings.image != nil && mounts.hasChangedMemory ? ["the changes outside the volumes are gone"] : []
        damage.append(DiskDamage(cause: .powerFailure, time: now, files: disk.losePower(tears: tears) + forgotten))
        do {
            try mounts.clearMemory()
            clock = try ClockPage(now: now)
        } catch {
            fail(error.text)
        }
        clock.epoch = conditions.epoch
    }

    private func detach() {
        for thread in threads {
            if thread.hasPendingCall, !thread.call.wasExecuted { thread.finishCall(Errno.interrupted) }
            (thread.process.plans, thread.process.patches.awaited) = ([], [])
            setBreakpoints(of: thread)
            system(.tkill, thread.id, Signal.stop)
            thread.resume(Trace.detach)
            thread.didEnd()
        }
        (threads, processes, hasFailed, isHalted) = ([], [], true, true)
    }

    /// Reports, once, something that is not simulated.
    func reportLeak(_ text: String, by thread: TracedThread) {
        let text = "\(thread.process.name) \(text)"
        if leaks.insert(text).inserted { events.append(.leak(text)) }
    }

    /// Ends the simulation of the host.
    func fail(_ reason: String) {
        if !hasFailed { events.append(.failed(reason)) }
        (hasFailed, isHalted) = (true, true)
    }
}
