/// The counters of a process, in the order of the states through which each passes.
struct Patches {
    /// Their code is not in memory yet.
    var awaited: [Counter] = []
    /// A trap has replaced their first byte, at which a thread can map the stub.
    var armed: [Counter] = []
    var installed: [(stub: CounterStub, weight: Int)] = []
    /// The places that have no room for a stub.
    var refused: [Int] = []

    var isEmpty: Bool { awaited.isEmpty && armed.isEmpty && installed.isEmpty }

    func overlaps(_ range: Range<Int>) -> Bool {
        armed.contains { range.overlaps($0.address..<$0.address + $0.code.count) }
            || installed.contains { range.overlaps($0.stub.range) }
    }

    /// Whether an instruction only serves the counting.
    func isOverhead(_ address: Int) -> Bool {
        installed.contains { stub, _ in
            stub.address == address || stub.pages.contains(address) && !stub.copies.contains { $0.copy == address }
        }
    }

    func isInStub(_ address: Int) -> Bool { installed.contains { $0.stub.pages.contains(address) } }
}

/// The memory of one process, or of several after `vfork` or in a sanitizer's leak check.
final class PatchedMemory {
    var patches: Patches = Patches()
}

/// Putting counters into the code of programs, and hiding them from their signal handlers.
extension Tracer {
    func add(_ counter: Counter) {
        counters = counters.filter { !$0.hasPlace(of: counter) } + [counter]
        backlog = Backlog()
        for process in processes where process.program == counter.program {
            (process.survey, process.patches) = (Survey(), process.threads.first?.intactPatches ?? process.patches)
            process.patches.awaited.removeAll(where: counter.hasPlace)
            if let index = process.patches.installed.firstIndex(where: { $0.stub.address == counter.address }) {
                process.patches.installed[index].weight = counter.weight
            } else if let index = process.patches.armed.firstIndex(where: counter.hasPlace) {
                process.patches.armed[index].weight = counter.weight
            } else {
                process.patches.awaited.append(counter)
            }
        }
    }

    /// Called before a thread runs; the last counter whose code is still missing gets a breakpoint.
    func armCounters(of thread: TracedThread) {
        let process: TracedProcess = thread.process
        for counter in process.patches.awaited
        where thread.originalCode(at: counter.address, count: counter.code.count) == counter.code {
            process.patches.awaited.removeAll(where: counter.hasPlace)
            let range: Range<Int> = counter.address..<counter.address + counter.code.count
            guard !process.patches.overlaps(range),
                thread.write(code: [CounterStub.trapInstruction] + counter.code.dropFirst(), at: counter.address)
            else { continue }
            for address in range { process.traps[address] = nil }
            process.patches.armed.append(counter)
        }
    }

    /// Called at a breakpoint, which a JIT compiler's new code may reach without any stop before.
    func armCounter(atBreakpointOf thread: TracedThread) {
        guard let counter = thread.process.patches.awaited.last, counter.address == thread[.rip] else { return }
        armCounters(of: thread)
        thread.process.patches.awaited.removeAll(where: counter.hasPlace)
        setBreakpoints(of: thread)
    }

    /// Handles a signal that a counter has caused; returns `nil` for any other.
    func didHitCounter(_ thread: TracedThread, signal: Int) -> StepResult? {
        let process: TracedProcess = thread.process
        let address: Int = thread[.rip] - (signal == Signal.trap ? 1 : 0)
        guard [Signal.trap, Signal.illegalInstruction, Signal.segmentationFault].contains(signal),
            signal != Signal.trap || trap(signal << 8, of: thread) == .instruction
        else { return nil }
        if signal == Signal.trap, let index = process.patches.armed.firstIndex(where: { $0.address == address }) {
            thread[.rip] = address
            install(process.patches.armed.remove(at: index), by: thread)
            return thread.isAlive ? .refused : .stopped(nil)
        }
        for (stub, weight) in process.patches.installed {
            if signal == Signal.trap, address == stub.trapAddress {
                thread[.rip] = stub.address
                return tick(thread, weight: weight)
            }
            if signal == Signal.illegalInstruction, let place = stub.copies.first(where: { $0.original == address }),
                thread.read(stub.address, CounterStub.jumpLength) == stub.jump
            {
                thread[.rip] = place.copy
                return .refused
            }
            // A garbage collector has moved the code with its jump, which now misses the stub.
            let origin: Int = address &- (stub.entry - stub.address)
            if origin != stub.address, thread.read(origin, CounterStub.jumpLength) == stub.jump {
                thread.write(code: stub.code, at: origin)
                thread[.rip] = origin
                return .refused
            }
        }
        return nil
    }

    /// Makes a fault in a stub look like one of the original instruction, by which runtimes recognize null pointers.
    func leaveStub(_ thread: TracedThread) {
        for (stub, _) in thread.process.patches.installed {
            if let place = stub.copies.first(where: { $0.copy == thread[.rip] }) { thread[.rip] = place.original }
        }
    }

    private func install(_ counter: Counter, by thread: TracedThread) {
        thread.write(code: counter.code, at: counter.address)
        guard var stub = CounterStub(counter.code, at: counter.address) else { return }
        let (readsAndRuns, privateAtFreePlace, replacing) = (5, 0x10_0022, 0x4000)
        let content: [UInt8]? = injecting(into: thread) { call in
            for distance in CounterStub.distances {
                guard let content = stub.place(at: distance),
                    case let (start, end) = (stub.pages.lowerBound, stub.pages.upperBound),
                    call(.mmap, [start, CounterStub.size + ClockPage.size, readsAndRuns, privateAtFreePlace, -1, 0])
                        == start,
                    call(.shmat, [clock.segment, end, replacing]) == end
                else { continue }
                return content
            }
            return nil
        }
        guard let content, thread.write(code: content, at: stub.pages.lowerBound),
            thread.write(code: stub.jump, at: stub.address)
        else { return thread.process.patches.refused.append(counter.address) }
        thread.process.patches.installed.append((stub, counter.weight))
    }
}

extension TracedThread {
    /// Writes memory that the program cannot, and returns whether that has succeeded.
    @discardableResult
    func write(code: [UInt8], at address: Int) -> Bool {
        Descriptor(opening: "/proc/\(id)/mem", OpenFlag.readWrite)?.write(code, at: address) == code.count
    }

    /// The counters of its process, without those that a JIT compiler has written over.
    var intactPatches: Patches {
        var patches: Patches = process.patches
        patches.installed.removeAll { read($0.stub.address, CounterStub.jumpLength) != $0.stub.jump }
        return patches
    }

    /// Reads code without the traps of the sampler.
    func originalCode(at address: Int, count: Int) -> [UInt8] {
        let code: [UInt8] = read(address, count)
        return process.traps.isEmpty ? code : code.indices.map { process.traps[address + $0] ?? code[$0] }
    }
}
