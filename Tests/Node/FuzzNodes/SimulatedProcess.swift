import CNodeThread
import CSystemCalls
import Dispatch
import Foundation
import MeshRuntime

/// A simulated process that runs one real node.
///
/// It needs its own thread because the node's code blocks in system calls. The thread runs only while one of the
/// simulated node's tasks is blocked waiting for it, so the same seed gives the same run.
final class SimulatedProcess: @unchecked Sendable {
    let host: SimulatedHost
    /// Whether the process was killed or lost power, in which case its calls have no effect and its thread exits
    /// promptly.
    private(set) var isDead = false
    /// Whether the process is waiting for the disk.
    var isStoring = false
    /// The deadline of the current wait; `isDue` can end the wait earlier.
    private(set) var deadline: Int64?
    private var isDue: () -> Bool = { true }

    /// The open descriptors, whose numbers are never reused.
    var descriptors: [Int: Descriptor] = [:]
    private var lastDescriptor = Int(first_simulated_descriptor)

    private var mesh: Mesh?
    private var hasEnded = false, isStopping = false
    private let resumeSignal = DispatchSemaphore(value: 0), yieldSignal = DispatchSemaphore(value: 0)
    /// The number of consecutive waits that returned without time passing.
    private var spinCount = 0

    /// The process to which the calling thread belongs.
    static var current: SimulatedProcess? {
        unsafe node_thread().pointee.process.map {
            unsafe Unmanaged<SimulatedProcess>.fromOpaque($0).takeUnretainedValue()
        }
    }

    init(_ host: SimulatedHost, _ makeNode: @escaping @Sendable () -> Mesh) {
        self.host = host
        let thread = Thread { [self] in
            takeTurn()
            withProcessContext { runNode(makeNode()) }
            hasEnded = true
            yieldSignal.signal()
        }
        thread.stackSize = 4 << 20
        withProcessContext { thread.start() }
    }

    /// Runs `body` with the calling thread's system calls attributed to this process.
    private func withProcessContext(_ body: () -> Void) {
        unsafe node_thread().pointee.process = UnsafeRawPointer(Unmanaged.passUnretained(self).toOpaque())
        body()
        unsafe node_thread().pointee.process = nil
    }

    // MARK: On the process's thread

    private func runNode(_ node: Mesh) {
        mesh = node
        let failure = node.run()
        mesh = nil
        if isStopping, failure == nil { return }
        host.reportViolation("ended: \(failure.map { "\($0)" } ?? "without an error")")
    }

    private func takeTurn() {
        resumeSignal.wait()
        spinCount = 0
        unsafe node_thread().pointee.chance = host.generator.next()
        unsafe node_thread().pointee.wall = host.wall
        // Simulate hosts that booted at different times.
        unsafe node_thread().pointee.elapsed = host.now + Int64(host.number + 1) * 1_000_000_000_000
    }

    func open(_ descriptor: Descriptor) -> Int {
        lastDescriptor += 1
        descriptors[lastDescriptor] = descriptor
        return lastDescriptor
    }

    /// Yields to the simulation until the given time, or until the condition holds.
    func wait(until time: Int64?, or condition: @escaping () -> Bool) {
        spinCount += 1
        if isDead { return advanceClock(by: max((time ?? 0) - host.now, 0)) }
        (deadline, isDue) = (time, condition)
        defer { (deadline, isDue) = (nil, { false }) }
        if mayRun {
            guard spinCount > 100 else { return }
            // A busy loop must consume virtual time too.
            (deadline, isDue) = (host.now + 100_000, { false })
        }
        yieldSignal.signal()
        takeTurn()
    }

    /// Advances the clock of a dead process only, so that its thread can exit.
    private func advanceClock(by time: Int64) {
        // Repeat the request, because the first may have arrived before the node accepted requests.
        if spinCount % 100 == 1 { mesh?.post(.stop(leavesGroup: false)) }
        precondition(spinCount < 100_000, "a dead process failed to exit")
        unsafe node_thread().pointee.elapsed += time + 1_000
    }

    // MARK: In one of the node's tasks

    private var mayRun: Bool { isDead || (deadline ?? .max) <= host.now || isDue() }

    func runIfDue() {
        guard mayRun else { return }
        resumeSignal.signal()
        yieldSignal.wait()
        guard hasEnded else { return }
        let left = descriptors.sorted { $0.key < $1.key }.map(\.value)
        if !left.isEmpty { host.reportViolation("left descriptors open: \(left.map(\.name))") }
        host.process = nil
        descriptors = [:]
        for descriptor in left { descriptor.close() }
    }

    func post(_ request: Request) { withProcessContext { mesh?.post(request) } }

    /// Asks the node to shut down gracefully.
    func stop() {
        isStopping = true
        post(.stop(leavesGroup: false))
    }

    /// Kills the process immediately; the host keeps the data that it wrote and closes its connections.
    func kill() {
        isDead = true
        runIfDue()
    }
}
