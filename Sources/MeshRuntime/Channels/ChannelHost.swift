import Dispatch
import MeshCore
import Synchronization

/// Runs the channels of a node, in a thread of their own: a long state must not delay the replicated log.
///
/// The thread begins with the first channel. The loop of the node lends its links: it passes on arrived letters, and
/// sends those that this host posts to it.
final class ChannelHost: Sendable {
    /// The longest name of a channel, 64 bytes.
    static let nameLimit = 64
    /// The name by which readers of the presence are woken; streams of programs have others.
    static let presenceStream: Bytes = ""
    /// The most bytes of letters that wait, 16 MiB; later ones are lost, and their content is offered again.
    private static let arrivedLimit = 16 << 20

    /// A request of the program, or news of the loop of the node.
    enum Request: Sendable {
        case append(Bytes, ChannelOrder)
        /// Reads a channel between two of its steps.
        case inspect(Bytes, @Sendable (Result<Channel.Node, MeshError>) -> Void)
        case list(Reply<[Bytes]>)
        case command(Bytes, Channel.Command)
        case setPaused(Bytes, Bool, Reply<Void>)
        case health(Reply<[SharedChannel.Health]>)
        /// Waits until another node has the same content of every channel; answered with the number of channels.
        case agree(since: Moment, Reply<Int>)

        func refuse(_ error: MeshError) {
            switch self {
            case .append(_, let order): order.reply(.failure(error))
            case .inspect(_, let body): body(.failure(error))
            case .list(let reply): reply(.failure(error))
            case .agree(since: _, let reply): reply(.failure(error))
            case .setPaused(_, _, let reply): reply(.failure(error))
            case .health(let reply): reply(.failure(error))
            case .command: break
            }
        }
    }

    /// What has come since the last turn.
    struct Mail: Sendable {
        var requests: [Request] = []
        var letters: [ChannelLetter] = []
        var byteCount = 0
        /// The linked peers, if they have changed.
        var linked: [NodeID]?
        /// Nodes whose keys were revoked, if there are more of them.
        var revoked: [NodeID]?
    }

    /// What all channels of the node cost it.
    struct Use: Sendable {
        var channelCount = 0
        var entryCount = 0
        var byteCount = 0
    }

    private struct State {
        var mail = Mail()
        var linked: [NodeID] = []
        var revoked: [NodeID] = []
        /// Sends letters; `nil` while the node does not run.
        var send: (@Sendable ([ChannelLetter]) -> Void)?
        var hasThread = false
        /// Signs what this node adds; nodes of one process trust each other without.
        var identity: Identity?
        var use = Use()
    }

    let configuration: Mesh.Configuration
    private let alarm = Alarm()
    private let state = Mutex(State())
    private let isOver = DispatchSemaphore(value: 0)
    let watchers = ChannelWatchers()

    init(_ configuration: Mesh.Configuration) { self.configuration = configuration }

    func sign(as identity: Identity) { state.withLock { $0.identity = identity } }

    var signer: ChannelSigner { ChannelSigner(identity: state.withLock { $0.identity }) }

    /// The folder with a folder for each channel; `nil` if the node stores nothing.
    var folder: String? { configuration.folder.map { "\($0)/channels" } }

    /// A few seconds old at most; it does not wait for the thread, so that monitoring never does.
    var use: Use { state.withLock { $0.use } }

    func note(_ use: Use) { state.withLock { $0.use = use } }

    // MARK: - From the program

    /// Passes a request to the thread of the channels; without a running node it is refused.
    func post(_ request: Request) {
        let isRunning = state.withLock { state in
            guard state.send != nil else { return false }
            state.mail.requests.append(request)
            beginThread(&state)
            return true
        }
        if isRunning { alarm.raise() } else { request.refuse(.notRunning) }
    }

    // MARK: - From the loop of the node

    /// The node runs from now on: channels that it had before continue.
    func open(_ send: @escaping @Sendable ([ChannelLetter]) -> Void) {
        let hasChannels = folder.map { !ChannelFolder.names(in: $0).isEmpty } ?? false
        state.withLock { state in
            state.send = send
            if hasChannels { beginThread(&state) }
        }
    }

    func note(linked: [NodeID]) {
        state.withLock { state in
            state.linked = linked
            state.mail.linked = linked
        }
        alarm.raise()
    }

    /// Notes nodes that will never return.
    func note(revoked: [NodeID]) {
        state.withLock { state in
            state.revoked += revoked
            state.mail.revoked = state.revoked
        }
        alarm.raise()
    }

    /// Takes letters from peers; a node without channels drops them.
    func take(_ arrived: [(content: [UInt8], from: NodeID)]) {
        let isWanted = state.withLock { state in
            guard state.hasThread else { return false }
            for (content, peer) in arrived where state.mail.byteCount < Self.arrivedLimit {
                state.mail.byteCount += content.count
                state.mail.letters.append(ChannelLetter(content, peer))
            }
            return true
        }
        if isWanted { alarm.raise() }
    }

    /// Ends all channels, and waits until their files are free.
    func close() {
        let (hasThread, left) = state.withLock { state in
            let result = (state.hasThread, state.hasThread ? [] : state.mail.requests)
            state.send = nil
            return result
        }
        for request in left { request.refuse(.notRunning) }
        if hasThread {
            alarm.raise()
            isOver.wait()
        }
        watchers.endAll()
    }

    // MARK: - The thread

    private func beginThread(_ state: inout State) {
        guard !state.hasThread else { return }
        state.hasThread = true
        (state.mail.linked, state.mail.revoked) = (state.linked, state.revoked)
        DispatchQueue(label: "mesh.channels", qos: .userInitiated).async { [self] in
            var loop = ChannelLoop(self)
            loop.run()
            let left = self.state.withLock { state in
                defer { state.mail = Mail() }
                return state.mail.requests
            }
            for request in left { request.refuse(.notRunning) }
            isOver.signal()
        }
    }

    /// Removes and returns the mail; `nil` when the node has ended.
    func takeMail() -> Mail? {
        state.withLock { state in
            guard state.send != nil else { return nil }
            defer { state.mail = Mail() }
            return state.mail
        }
    }

    func send(_ letters: [ChannelLetter]) {
        guard !letters.isEmpty, let send = state.withLock({ $0.send }) else { return }
        send(letters)
    }

    func wait(until deadline: Instant?) { alarm.wait(until: deadline) }
}
