import Synchronization

/// Keeps a thread of `mesh` and the hosts that it steps on one processor.
///
/// Only one of them runs at a time, and waking another processor for each call would cost more than the call.
final class ProcessorAffinity: Sendable {
    private struct Use {
        var processor: Int
        var hostCount: Int
        /// The processors that the thread could use before.
        var original: [UInt8]
        /// A socket whose name tells other threads and processes that the processor is in use; negative if none.
        var claim: Int
    }

    private static let uses: Mutex<[Int: Use]> = Mutex([:])
    /// The bytes of a set of 1,024 processors, as in the C library.
    private static let setSize: Int = 128

    private let thread: Int
    private let processor: Int

    private init(thread: Int, processor: Int) { (self.thread, self.processor) = (thread, processor) }

    /// Binds the calling thread to its present processor, or to one that fewer threads of any `mesh` are bound to.
    static func acquire() -> ProcessorAffinity {
        let thread = system(.gettid)
        let processor = uses.withLock { uses in
            if uses[thread] == nil { uses[thread] = choose() }
            uses[thread]?.hostCount += 1
            return uses[thread]?.processor ?? 0
        }
        let affinity = ProcessorAffinity(thread: thread, processor: processor)
        affinity.apply(to: thread)
        return affinity
    }

    private static func choose() -> Use {
        let (set, present) = (Buffer([UInt8](zeros: setSize)), Buffer([UInt8](zeros: 8)))
        system(.sched_getaffinity, 0, setSize, set)
        system(.getcpu, present)
        let allowed = (0..<setSize * 8).filter { set[$0 / 64] >> ($0 % 64) & 1 == 1 }
        let candidates = allowed.filter { $0 == present[0] } + allowed.filter { $0 != present[0] }
        let claim = system(.socket, SocketKind.unix, SocketKind.stream | OpenFlag.closeOnExec, 0)
        var (processor, rank): (Int?, Int) = (candidates.isEmpty ? 0 : nil, 0)
        while processor == nil {
            processor = candidates.first { candidate in
                // The kernel frees a name in the abstract namespace when its process ends.
                let name: [UInt8] = [1, 0, 0] + Array("mesh-processor-\(candidate)-\(rank)".utf8)
                return system(.bind, claim, name, name.count) != Errno.addressInUse
            }
            rank += 1
        }
        return Use(processor: processor ?? 0, hostCount: 0, original: set.prefix(setSize), claim: claim)
    }

    func apply(to thread: Int) {
        var set = [UInt8](zeros: Self.setSize)
        set[processor / 8] = 1 << (processor % 8)
        system(.sched_setaffinity, thread, set.count, set)
    }

    deinit {
        Self.uses.withLock { [thread] uses in
            uses[thread]?.hostCount -= 1
            guard let use = uses[thread], use.hostCount == 0 else { return }
            uses[thread] = nil
            system(.close, use.claim)
            system(.sched_setaffinity, thread, use.original.count, use.original)
        }
    }
}
