import Foundation
import Synchronization

/// A process that serves any number of incarnations at a time, which it tells apart by the `instance` of each input.
///
/// Its code and data stay in the processor's caches from one node's step to the next, and a run needs no new process.
final class SharedProcess: Sendable {
    /// An incarnation's share of the process.
    final class Instance: Sendable {
        private let owner: SharedProcess
        private let number: Int
        /// What replaces the end of an input.
        private let suffix: [UInt8]

        fileprivate init(_ number: Int, of owner: SharedProcess) {
            (self.owner, self.number, suffix) = (owner, number, Array(",\"instance\":\(number)}\n".utf8))
        }

        deinit { owner.state.withLock { $0.release(number) } }

        var errorText: String { owner.state.withLock { $0.process?.errorText ?? "" } }

        /// Performs a step; `nil` if the violation of another instance has ended the process.
        func exchange(_ line: [UInt8], timeout: Duration) throws(ContractViolation) -> [ArraySlice<UInt8>]? {
            try owner.state.withLock { state throws(ContractViolation) in
                state.line.removeAll(keepingCapacity: true)
                state.line += line[..<(line.count - 2)]
                state.line += suffix
                do throws(ContractViolation) {
                    return try state.process?.exchange(state.line, timeout: timeout)
                } catch {
                    var fault = error
                    fault.errors = state.process?.errorText ?? ""
                    state.end()
                    throw fault
                }
            }
        }
    }

    private struct State {
        var process: ExternalProcess?
        /// The run of the latest instance.
        var run: UInt64?
        /// The buffer for inputs.
        var line: [UInt8] = []
        /// How many numbers have been in use, and those that are free again.
        var count: Int = 1
        var free: [Int] = []

        var isIdle: Bool { free.count == count }

        mutating func release(_ number: Int) {
            free.append(number)
            guard isIdle else { return }
            process?.clearErrors()
            emptyFolder()
        }

        mutating func emptyFolder() { if process?.folder.empty() == false { end() } }

        mutating func end() {
            process?.end()
            process = nil
        }
    }

    /// Each thread has its own process, so that parallel runs do not wait for each other.
    private struct Key: Hashable {
        let command: String
        let thread: ObjectIdentifier = ObjectIdentifier(Thread.current)
    }

    private let state: Mutex<State>

    private static let current: Mutex<[Key: SharedProcess]> = Mutex([:])
    /// Whether new incarnations may share a process.
    static let isEnabled: Atomic<Bool> = Atomic(true)

    private init(_ process: ExternalProcess, run: UInt64?) { state = Mutex(State(process: process, run: run)) }

    deinit { state.withLock { $0.end() } }

    /// Takes over a process that has offered to be shared, and returns the instance that it has started.
    static func adopt(_ process: ExternalProcess, run: UInt64?) -> Instance {
        let shared = SharedProcess(process, run: run)
        current.withLock { $0[Key(command: process.command)] = shared }
        return Instance(0, of: shared)
    }

    /// Returns a new instance; `nil` if no shared process runs the command.
    static func makeInstance(of command: String, run: UInt64?) -> Instance? {
        guard isEnabled.load(ordering: .relaxed), let shared = find(command) else { return nil }
        let number: Int? = shared.state.withLock { state in
            // An earlier run may still have instances.
            if state.run != run, !state.isIdle { state.emptyFolder() }
            state.run = run
            guard state.process != nil else { return nil }
            if let number = state.free.popLast() { return number }
            state.count += 1
            return state.count - 1
        }
        return number.map { Instance($0, of: shared) }
    }

    /// Returns this thread's process, or takes over an idle one from another thread.
    private static func find(_ command: String) -> SharedProcess? {
        let own = Key(command: command)
        return current.withLock { current in
            if let shared = current[own] { return shared }
            for (key, shared) in current where key.command == command {
                guard shared.state.withLockIfAvailable({ $0.isIdle }) == true else { continue }
                current[key] = nil
                current[own] = shared
                return shared
            }
            return nil
        }
    }

    static func endAll() { current.withLock { $0 = [:] } }
}
