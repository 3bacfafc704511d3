import CNodeThread
import CSystemCalls
import Dispatch
import Foundation
import MeshRuntime

/// A process with one real node.
///
/// It has a thread, because its code waits inside of calls. That thread runs only while a task of the simulated node
/// stands still for it, so the same seed gives the same run.
final class Process: @unchecked Sendable {
    let computer: Computer
    /// Whether it was killed or lost its power: the system does nothing for it, and its thread ends at once.
    private(set) var isDead = false
    /// Whether it waits for the disk.
    var isStoring = false
    /// The end of its present wait, and what ends it earlier.
    private(set) var deadline: Int64?
    private var isDue: () -> Bool = { true }

    /// No number is used twice.
    var descriptors: [Int: Descriptor] = [:]
    private var lastDescriptor = Int(first_simulated_descriptor)

    private var mesh: Mesh?
    private var hasEnded = false, isStopping = false
    private let turn = DispatchSemaphore(value: 0), rest = DispatchSemaphore(value: 0)
    /// The waits that took no time, since the last one that did.
    private var spinCount = 0

    /// The process that has the calling thread.
    static var current: Process? {
        unsafe node_thread().pointee.process.map { unsafe Unmanaged<Process>.fromOpaque($0).takeUnretainedValue() }
    }

    init(_ computer: Computer, _ makeNode: @escaping @Sendable () -> Mesh) {
        self.computer = computer
        let thread = Thread { [self] in
            takeTurn()
            borrowThread { live(makeNode()) }
            hasEnded = true
            rest.signal()
        }
        thread.stackSize = 4 << 20
        borrowThread { thread.start() }
    }

    /// Lets the calls of the calling thread be those of the process.
    private func borrowThread(_ body: () -> Void) {
        unsafe node_thread().pointee.process = UnsafeRawPointer(Unmanaged.passUnretained(self).toOpaque())
        body()
        unsafe node_thread().pointee.process = nil
    }

    // MARK: In the thread of the process

    private func live(_ node: Mesh) {
        mesh = node
        let failure = node.run()
        mesh = nil
        if isStopping, failure == nil { return }
        computer.object("ended: \(failure.map { "\($0)" } ?? "without an error")")
    }

    private func takeTurn() {
        turn.wait()
        spinCount = 0
        unsafe node_thread().pointee.chance = computer.dice.next()
        unsafe node_thread().pointee.wall = computer.wall
        // The computers were started at different times.
        unsafe node_thread().pointee.elapsed = computer.now + Int64(computer.number + 1) * 1_000_000_000_000
    }

    func open(_ descriptor: Descriptor) -> Int {
        lastDescriptor += 1
        descriptors[lastDescriptor] = descriptor
        return lastDescriptor
    }

    /// Gives the turn back until a time, or until something is so.
    func wait(until time: Int64?, or isSo: @escaping () -> Bool) {
        spinCount += 1
        if isDead { return age(by: max((time ?? 0) - computer.now, 0)) }
        (deadline, isDue) = (time, isSo)
        defer { (deadline, isDue) = (nil, { false }) }
        if mayRun {
            guard spinCount > 100 else { return }
            // A loop that never waits takes time too.
            (deadline, isDue) = (computer.now + 100_000, { false })
        }
        rest.signal()
        takeTurn()
    }

    /// Time passes for a dead process alone, so that its thread ends.
    private func age(by time: Int64) {
        // The first request may have come before the node took any.
        if spinCount % 100 == 1 { mesh?.post(.stop(leavesGroup: false)) }
        precondition(spinCount < 100_000, "a dead process goes on for ever")
        unsafe node_thread().pointee.elapsed += time + 1_000
    }

    // MARK: In a task of the node

    private var mayRun: Bool { isDead || (deadline ?? .max) <= computer.now || isDue() }

    func runIfDue() {
        guard mayRun else { return }
        turn.signal()
        rest.wait()
        guard hasEnded else { return }
        let left = descriptors.sorted { $0.key < $1.key }.map(\.value)
        if !left.isEmpty { computer.object("left descriptors open: \(left.map(\.name))") }
        computer.process = nil
        descriptors = [:]
        for descriptor in left { descriptor.close() }
    }

    func post(_ request: Request) { borrowThread { mesh?.post(request) } }

    /// Asks the node to end regularly.
    func stop() {
        isStopping = true
        post(.stop(leavesGroup: false))
    }

    /// Ends the process wherever it is; its system keeps what it has written, and tells the peers.
    func kill() {
        isDead = true
        runIfDue()
    }
}
