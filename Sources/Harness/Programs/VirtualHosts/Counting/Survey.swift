/// Some stretches of instructions that a process has executed, from which a place for a counter is chosen.
struct Survey {
    /// The instructions of a stretch, at some microseconds each.
    static let stretchLength: Int = 600
    /// The best distance between two passes: a hotter counter slows the program down, and a colder one costs steps.
    private static let idealPass: Int = 64

    private(set) var stretchCount: Int = 0
    private var stepCount: Int = 0
    /// For each address: how often it was executed, in how many stretches, and whether a jump has led to it.
    private var visits: [Int: (count: Int, stretches: Int, isTarget: Bool)] = [:]
    /// The process's ``TracedProcess/spentTime`` and ``TracedProcess/countedTime`` at the first stretch.
    private var start: (spent: Int, counted: Int) = (0, 0)

    mutating func add(_ addresses: [Int], of process: TracedProcess) {
        if stretchCount == 0 { start = (process.spentTime, process.countedTime) }
        (stretchCount, stepCount) = (stretchCount + 1, stepCount + addresses.count)
        for address in Set(addresses) { visits[address, default: (0, 0, false)].stretches += 1 }
        for address in addresses { visits[address]?.count += 1 }
        for (last, address) in zip(addresses, addresses.dropFirst()) where !(1...4).contains(address - last) {
            visits[address]?.isTarget = true
        }
    }

    /// Returns a new counter, or a higher weight for one that the loop passes already; `nil` if neither helps.
    func counter(for thread: TracedThread, among known: [Counter]) -> Counter? {
        let process: TracedProcess = thread.process
        let passes: [(address: Int, count: Int)] = thread.intactPatches.installed.map {
            ($0.stub.address, visits[$0.stub.address]?.count ?? 0)
        }
        guard passes.reduce(0, { $0 + $1.count }) * Tracer.longestPass < stepCount else {
            let hottest: Int? = passes.max { $0.count < $1.count }?.address
            return known.last { $0.program == process.program && $0.address == hottest }.flatMap {
                heavier($0, in: process)
            }
        }
        // The process's own map takes part in decisions, so real time must not refresh it.
        var map: CodeMap = CodeMap()
        map.refresh(of: thread)
        let patches: Patches = thread.intactPatches
        let candidates: [(rank: [Int], stub: CounterStub)] = visits.keys.compactMap {
            candidate(at: $0, in: thread, map)
        }
        let best: CounterStub? = candidates.filter { !patches.overlaps($0.stub.range) }.sorted {
            $0.rank.lexicographicallyPrecedes($1.rank)
        }.map(\.stub).first {
            thread.write(code: thread.read($0.address, 1), at: $0.address)
        }
        return best.map {
            Counter(
                program: process.program, address: $0.address, code: $0.code,
                isInFile: map[$0.address]?.file.isEmpty == false)
        }
    }

    /// Whether the process has passed one of its counters.
    func isCounted(in thread: TracedThread) -> Bool {
        thread.intactPatches.installed.contains { visits[$0.stub.address] != nil }
    }

    /// Leaves the loop at most half as slow as it really is.
    private func heavier(_ counter: Counter, in process: TracedProcess) -> Counter? {
        let (spent, counted) = (process.spentTime - start.spent, process.countedTime - start.counted)
        guard stretchCount > 2, spent > Backlog.tolerance * counted, counter.weight < Counter.weightLimit else {
            return nil
        }
        var heavier: Counter = counter
        let factor: Int = spent > 4 * Backlog.tolerance * counted ? 16 : 4
        heavier.weight = min(counter.weight * factor, Counter.weightLimit)
        return heavier
    }

    /// The lowest rank is the best; it is coarse, so that a simple loop gets the same counter wherever it was found.
    private func candidate(at address: Int, in thread: TracedThread, _ map: CodeMap) -> (
        rank: [Int], stub: CounterStub
    )? {
        let process: TracedProcess = thread.process
        // In a flat profile, few instructions recur soon.
        guard let visit = visits[address], visit.stretches > 1 || stretchCount > 3 && visit.count > 1,
            let region = map[address], !process.patches.refused.contains(address), !process.patches.isInStub(address),
            let stub = CounterStub(thread.originalCode(at: address, count: CounterStub.longestCode), at: address),

            stub.range.prefix(CounterStub.jumpLength).dropFirst().allSatisfy({ visits[$0]?.isTarget != true }),
            !region.file.isEmpty || !stub.instructions.contains(where: \.concernsRuntime)
        else { return nil }
        let pass: Int = stepCount / visit.count
        let misfit: Int = abs(pass.leadingZeroBitCount - Self.idealPass.leadingZeroBitCount) / 2
        let isSlow: Int = stub.instructions[0].overwritesFlags ? 0 : 1
        let isWhole: Bool = stub.isLoop && pass <= stub.instructions.count + 1
        return ([-visit.stretches, pass > Tracer.longestPass ? 1 : 0, isWhole ? -1 : misfit, isSlow, address], stub)
    }
}
