import AsyncPrograms
import CNodeThread
import CPresentRun
import MeshCore
import Synchronization

/// Access to the per-thread state and the Swift runtime hooks in `CNodeThread.c`.
enum SwiftRuntime {
    /// The executor of the node that is running on the calling thread.
    static var current: NodeExecutor? {
        get {
            guard let pointer = unsafe node_thread().pointee.kernel else { return nil }
            return unsafe Unmanaged<NodeExecutor>.fromOpaque(pointer).takeUnretainedValue()
        }
        set {
            let pointer = unsafe newValue.map { unsafe UnsafeRawPointer(Unmanaged.passUnretained($0).toOpaque()) }
            unsafe node_thread().pointee.kernel = pointer
        }
    }

    /// The command that reproduces the calling thread's run; empty if none was set.
    static var reproCommand: String {
        get { unsafe present_run().map { unsafe String(cString: $0) } ?? "" }
        set { unsafe set_present_run(newValue) }
    }

    /// Sets the time that the system clocks report on the calling thread.
    static func setTime(elapsed: Int64, wall: Int64) {
        unsafe node_thread().pointee.elapsed = elapsed
        unsafe node_thread().pointee.wall = wall
    }

    /// Limits the clock reads of a crashed node's tasks; the thread is abandoned at the limit, and 0 means no limit.
    static func setClockReadLimit(_ count: Int64) { unsafe node_thread().pointee.patience = count }

    private static let attachment: Void = {
        let calls = unsafe node_calls(
            enqueue: { _, job in SwiftRuntime.current?.add(unsafe unsafeBitCast(job, to: UnownedJob.self)) },
            draw: { _ in SwiftRuntime.current?.nextRandom() ?? 0 },
            adopt: { _, task in SwiftRuntime.current?.track(unsafe UnstructuredTask(task)) },
            give_up: { TaskReaper.replaceThread() },
            leave: { action in SwiftRuntime.current?.reportUnsimulated(unsafe String(cString: action)) })
        node_thread_attach(calls)
        // A trap abandons the turn of its node.
        set_trap_clean_up { SwiftRuntime.current?.endTurn() }
        if !adoptsTasks() { unsafe node_thread_stop("does not run new tasks on their node's executor") }
    }()

    /// Installs and checks the runtime hooks, once per process; stops with a message if the runtime is unsupported.
    static func attach() { attachment }

    /// Checks the assumed layout of task options: a task without a preference must get the current executor.
    private static func adoptsTasks() -> Bool {
        let executor = NodeExecutor(NodeID(1), of: ObjectIdentifier(Self.self), Random(seed: 0))
        let previous = current
        current = executor
        defer { current = previous }
        let isAdopted = Atomic(false)
        // `CNodeThread.c` learns the option from the first task and adds it to the second.
        Task.detached(executorPreference: executor) {}
        Task.detached {
            let preference = unsafe withUnsafeCurrentTask { unsafe $0?.unownedTaskExecutor }
            isAdopted.store(unsafe preference == executor.asUnownedTaskExecutor(), ordering: .relaxed)
        }
        executor.run()
        executor.releaseTasks()
        return isAdopted.load(ordering: .relaxed)
    }
}

/// A retained unstructured task, which is cancelled when its node crashes.
@safe
struct UnstructuredTask: Sendable {
    private nonisolated(unsafe) let task: UnsafeMutableRawPointer

    init(_ task: UnsafeMutableRawPointer) {
        unsafe self.task = task
        _ = unsafe Unmanaged<AnyObject>.fromOpaque(task).retain()
    }

    var isAlive: Bool { unsafe node_task_is_alive(task) != 0 }
    func cancel() { unsafe node_task_cancel(task) }
    func release() { unsafe Unmanaged<AnyObject>.fromOpaque(task).release() }
}
