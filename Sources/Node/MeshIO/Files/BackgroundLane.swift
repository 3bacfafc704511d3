import Dispatch
import MeshCore
import Synchronization

/// A file lane that performs single operations on the caller's thread, and batches of them on a background thread.
///
/// It must have only one caller.
final class BackgroundLane {
    private let thread: LaneThread
    /// Whether a batch is in progress.
    private(set) var isBusy = false

    init(_ folder: FileDirectory, recycledSector: Int, name: String) {
        self.thread = LaneThread(folder, recycledSector: recycledSector, name: name)
    }

    deinit {
        // The background thread must neither write to the folder nor keep it locked after this point.
        if isBusy { _ = thread.finish() }
        thread.drain()
    }

    /// Performs one operation in the caller's thread.
    func perform(_ operation: Storage.Operation) throws(FileError) {
        invariant(!isBusy, "operations of a lane are done one after the other")
        try thread.perform(operation)
    }

    /// Starts to perform operations in order, until one fails; does nothing for an empty list.
    func begin(_ operations: [Storage.Operation]) {
        guard !operations.isEmpty else { return }
        invariant(!isBusy, "operations of a lane are done one after the other")
        isBusy = true
        thread.begin(operations)
    }

    /// Waits for the current batch to finish.
    func finish() -> LaneThread.Completion? {
        guard isBusy else { return nil }
        isBusy = false
        return thread.finish()
    }

    /// The result of the current batch if it has finished; otherwise `nil`.
    func finishIfDone() -> LaneThread.Completion? {
        guard isBusy, let completion = thread.finishIfDone() else { return nil }
        isBusy = false
        return completion
    }
}

/// The thread of a ``BackgroundLane``, which performs one batch at a time and no other operation meanwhile.
final class LaneThread: Sendable {
    private let lane: Mutex<FileLane>
    private let result = Mutex<Completion?>(nil)
    private let queue: DispatchQueue
    private let finished = DispatchSemaphore(value: 0)

    /// The result of a batch.
    struct Completion: Sendable {
        var operations: [Storage.Operation]
        /// The number of successful operations.
        var count = 0
        /// The error that stopped the lane; `nil` if all succeeded.
        var failure: FileError?
    }

    init(_ folder: FileDirectory, recycledSector: Int, name: String) {
        self.lane = Mutex(FileLane(folder, recycledSector: recycledSector))
        self.queue = DispatchQueue(label: "mesh.\(name)", qos: .userInitiated)
    }

    /// Performs one operation in the caller's thread.
    func perform(_ operation: Storage.Operation) throws(FileError) {
        try lane.withLock { lane throws(FileError) in try lane.perform(operation) }
    }

    /// Starts to perform operations in order, until one fails.
    func begin(_ operations: [Storage.Operation]) {
        result.withLock { $0 = Completion(operations: operations) }
        queue.async { [self] in
            work()
            finished.signal()
        }
    }

    /// Waits until the queue has released its reference to this object, which happens shortly after a batch finishes.
    func drain() { queue.sync {} }

    private func work() {
        var taken: Completion?
        result.withLock { swap(&$0, &taken) }
        guard var completion = taken.take() else { return }
        do throws(FileError) {
            for index in completion.operations.indices {
                try perform(completion.operations[index])
                completion.count += 1
            }
        } catch {
            completion.failure = error
        }
        result.withLock { $0 = completion }
    }

    /// Waits for the current batch to finish.
    func finish() -> Completion? {
        finished.wait()
        return take()
    }

    /// The result of the current batch if it has finished; otherwise `nil`.
    func finishIfDone() -> Completion? {
        finished.wait(timeout: .now()) == .success ? take() : nil
    }

    private func take() -> Completion? {
        var taken: Completion?
        result.withLock { swap(&$0, &taken) }
        return taken
    }
}
