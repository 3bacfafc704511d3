/// A process of a host.
final class TracedProcess {
    let id: Int
    /// The `pidfd`, through which the tracer copies the descriptors of the process.
    let handle: Descriptor?
    /// The main thread comes first.
    var threads: [TracedThread] = []
    var name: String = "sh"
    /// The number of the command, if the tracer started the process.
    var command: Int?
    /// Where the ``ClockPage`` is in its memory.
    var clockAddress: Int = 0
    /// The thread that waits until this process calls `exec` or ends.
    weak var vforkParent: TracedThread?
    /// Whether `SIGSTOP` has stopped it.
    var isStopped: Bool = false
    /// How long the host had been up when it began.
    var startTime: Int = 0
    var processorTime: Int = 0
    var timerCount: Int = 0
    /// Its name and number in a ``Preemption``, and how many threads have had a number.
    var program: String = ""
    var number: Int = 0
    var threadCount: Int = 0
    var sendCount: Int = 0
    var plans: [Plan] = []
    /// Processes with the same memory share it.
    var patched: PatchedMemory = PatchedMemory()
    var patches: Patches {
        _read { yield patched.patches }
        _modify { yield &patched.patches }
    }
    var survey: Survey = Survey()
    /// Its real time in user mode at the last look, the part of that which looks have seen, and the time of its ticks.
    var userTime: Int = 0
    var spentTime: Int = 0
    var countedTime: Int = 0
    /// The ``spentTime`` before which its survey does not go on.
    var nextSurvey: Int = 0
    var code: CodeMap = CodeMap()
    /// While samples are taken: its own functions, and the first byte of each, which a trap may have replaced.
    var functions: FunctionTable = FunctionTable()
    var traps: [Int: UInt8] = [:]
    /// The process whose threads it may stop, if it is the helper of a sanitizer.
    weak var inspected: TracedProcess?

    init(id: Int) {
        self.id = id
        handle = Descriptor(system(.pidfd_open, id))
    }
}
