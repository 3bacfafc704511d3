import MeshCore
import Synchronization

/// An asynchronous sequence of the messages or commands that arrive at a node, in arrival order.
///
/// Several tasks may read it; each element is delivered to exactly one of them.
public struct Inbox<Element: Sendable>: AsyncSequence, Sendable {
    let mailbox: Mailbox<Element>

    init(_ mailbox: Mailbox<Element>) { self.mailbox = mailbox }

    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(mailbox: mailbox) }

    /// An iterator over an inbox.
    public struct AsyncIterator: AsyncIteratorProtocol {
        let mailbox: Mailbox<Element>

        /// The next element; `nil` when the task is cancelled.
        public mutating func next() async -> Element? { await mailbox.take() }

        /// The next element; `nil` when the task is cancelled.
        public mutating func next(isolation actor: isolated (any Actor)?) async -> Element? { await mailbox.take() }
    }
}

/// An unbounded queue from the node to the tasks that read its inputs.
final class Mailbox<Element: Sendable>: Sendable {
    private typealias Reader = Waiter<Element?, Never>

    private struct State {
        var elements = Ring<Element>()
        var readers: [(number: UInt64, reader: Reader)] = []
        var lastNumber: UInt64 = 0
        var isClosed = false
        /// The number of reads after closing; past a limit they suspend, so that a retry loop cannot hog the thread.
        var lateReads = 0
    }

    private enum Answer {
        case element(Element?)
        case later
    }

    private let state = Mutex(State())

    func put(_ element: Element) {
        let reader: Reader? = state.withLock { state in
            guard state.readers.isEmpty else { return state.readers.removeFirst().reader }
            if !state.isClosed { state.elements.append(element) }
            return nil
        }
        reader?.resume(returning: element)
    }

    func take() async -> Element? {
        let number = state.withLock { state in
            state.lastNumber += 1
            return state.lastNumber
        }
        return await withTaskCancellationHandler {
            await Reader.wait { reader in
                let isCancelled = Task.isCancelled
                let answer: Answer = state.withLock { state in
                    if state.isClosed {
                        state.lateReads += 1
                        return state.lateReads < 1_000 ? .element(nil) : .later
                    }
                    if let element = state.elements.popFirst() { return .element(element) }
                    if isCancelled { return .element(nil) }
                    state.readers.append((number, reader))
                    return .later
                }
                if case .element(let element) = answer { reader.resume(returning: element) }
            }
        } onCancel: {
            let reader: Reader? = state.withLock { state in
                guard let index = state.readers.firstIndex(where: { $0.number == number }) else { return nil }
                return state.readers.remove(at: index).reader
            }
            reader?.resume(returning: nil)
        }
    }

    /// Makes all pending and future reads return `nil`.
    func close() {
        let readers = state.withLock { state in
            state.isClosed = true
            defer { state.readers = [] }
            return state.readers
        }
        for (_, reader) in readers { reader.resume(returning: nil) }
    }
}
