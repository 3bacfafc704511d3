package import MeshCore
import Synchronization
import MeshRuntime

/// The producer of a response body, from which the server takes bytes only as fast as the client reads them.
protocol BodySource: Sendable {
    /// Whether the body continues until one side closes the connection.
    var isEndless: Bool { get }
    /// Removes the next part. After ``BodyPart/pending``, the source signals the server when it has more.
    func take() -> BodyPart
    /// Releases the producer; the server calls this whenever it is done with the body.
    func cancel()
}

/// What a ``BodySource`` has to offer.
enum BodyPart: Sendable {
    /// The size from which a source stops adding to a part.
    static let byteLimit: Int = 64 << 10

    case bytes([UInt8])
    case pending
    case end
    /// The body is incomplete, for this reason.
    case failure(String)
}

/// A response body that one task writes, and that suspends the task while the client is behind.
package final class ResponseStream: BodySource {
    private struct State {
        var buffer: [UInt8] = []
        /// Whether the server has the head of the response.
        var isOpen: Bool = false
        var fields: String = ""
        var isCancelled: Bool = false
        var lastPart: BodyPart?
        var writer: CheckedContinuation<Void, Never>?
        var task: Task<Void, Never>?
    }

    let isEndless: Bool
    private let contentType: String
    private let reply: @Sendable (HTTPResponse?) -> Void
    private let state: Mutex<State> = Mutex(State())

    init(contentType: String, isEndless: Bool, reply: @escaping @Sendable (HTTPResponse?) -> Void) {
        self.contentType = contentType
        self.isEndless = isEndless
        self.reply = reply
    }

    /// Runs the task that writes the body.
    func start(_ body: @escaping @Sendable (ResponseStream) async throws -> Void) {
        let task = Task {
            do {
                try await body(self)
                finish(nil)
            } catch {
                finish(error)
            }
        }
        let isCancelled = state.withLock { state in
            if !state.isCancelled, state.lastPart == nil { state.task = task }
            return state.isCancelled
        }
        if isCancelled { task.cancel() }
    }

    /// Adds headers, each ending with CRLF, to a response whose head has not been sent.
    package func add(fields: String) { state.withLock { $0.fields += fields } }

    private func send(_ response: HTTPResponse?) {
        var response = response
        response?.fields += state.withLock { $0.fields }
        reply(response)
    }

    /// Sends the head of the response, after which an error can no longer change its status.
    func open() {
        let wasOpen = state.withLock { exchange(&$0.isOpen, with: true) }
        if !wasOpen { send(HTTPResponse(source: self, contentType: contentType)) }
    }

    /// Adds bytes to the body.
    ///
    /// - Throws: `CancellationError` if the client is gone.
    func write(_ bytes: ArraySlice<UInt8>) async throws {
        var rest = bytes
        while !rest.isEmpty {
            let part = rest.prefix(BodyPart.byteLimit)
            rest = rest[part.endIndex...]
            let (needsSignal, isFull) = try state.withLock { state in
                guard !state.isCancelled else { throw CancellationError() }
                let wasEmpty = state.buffer.isEmpty
                state.buffer += part
                return (wasEmpty && state.isOpen, state.buffer.count >= BodyPart.byteLimit)
            }
            if needsSignal { reply(nil) }
            if isFull { await waitUntilTaken() }
        }
    }

    package func write(_ bytes: [UInt8]) async throws { try await write(bytes[...]) }

    /// Adds a value to the body as one line.
    package func write(line: JSON) async throws { try await write(Array("\(line)\n".utf8)) }

    func take() -> BodyPart {
        let (part, writer) = state.withLock { state in
            let part = state.buffer.isEmpty ? state.lastPart ?? .pending : .bytes(exchange(&state.buffer, with: []))
            return (part, state.writer.take())
        }
        writer?.resume()
        return part
    }

    func cancel() {
        let (task, writer) = state.withLock { state in
            state.isCancelled = true
            state.buffer = []
            return (state.task.take(), state.writer.take())
        }
        task?.cancel()
        writer?.resume()
    }

    private func waitUntilTaken() async {
        open()
        await withCheckedContinuation { writer in
            let isFull = state.withLock { state in
                if !state.buffer.isEmpty { state.writer = writer }
                return !state.buffer.isEmpty
            }
            if !isFull { writer.resume() }
        }
    }

    private func finish(_ error: (any Error)?) {
        let whole: [UInt8]? = state.withLock { state in
            state.lastPart = error.map { .failure("\($0)") } ?? .end
            state.task = nil
            return state.isOpen ? nil : exchange(&state.buffer, with: [])
        }
        send(whole.map { error.map(HTTPResponse.init(error:)) ?? HTTPResponse(bytes: $0, contentType: contentType) })
    }
}

/// An endless response body with a line for each item of a subscription.
struct SubscriptionBody: BodySource {
    let mesh: Mesh
    let subscription: KeySubscription
    /// Removes the next item, and returns its line.
    let nextLine: @Sendable (KeySubscription) -> [UInt8]?

    var isEndless: Bool { true }

    func take() -> BodyPart {
        let hasEnded = subscription.hasEnded
        var bytes: [UInt8] = []
        while bytes.count < BodyPart.byteLimit, let line = nextLine(subscription) { bytes += line }
        return !bytes.isEmpty ? .bytes(bytes) : hasEnded ? .end : .pending
    }

    func cancel() { mesh.post(.unsubscribe(subscription)) }
}
