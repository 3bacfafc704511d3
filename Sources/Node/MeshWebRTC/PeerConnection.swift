/// A WebRTC connection with two data channels that both sides agree on beforehand.
///
/// Channel 0 is reliable and ordered, and channel 1 is unordered and never retransmits. Every method returns at once
/// and may be called from any thread. A connection has no timeout of its own, and lives until it is closed.
package final class PeerConnection: Sendable {
    package struct Settings: Sendable {
        /// The first STUN server and the first eight TURN servers are used.
        package var servers: [ICEServer] = []
        /// The local IP addresses to use; by default those of all interfaces.
        package var addresses: [String] = []
        /// The local UDP ports, of which a connection takes one for each address; by default any.
        package var ports: ClosedRange<UInt16>?
        /// Whether candidates follow the description one by one; otherwise the description waits for them.
        package var trickles: Bool = true

        package init() {}
    }

    package enum Event: Sendable {
        /// The local offer or answer, in SDP.
        case described(String)
        case candidate(Candidate)
        /// Both channels can be used; the values are the SHA-256 hashes of the two certificates.
        case opened(local: [UInt8], remote: [UInt8])
        case received([UInt8], isReliable: Bool)
        /// The attempt to connect has advanced, or the route has changed.
        case progressed(ConnectionProgress)
        /// The last event, with the reason; it does not follow ``PeerConnection/close()``.
        case closed(String)
    }

    private let thread: ConnectionThread
    private let state: ConnectionState

    /// - Parameter onEvent: Called on the ``ConnectionThread``; it must not block.
    /// - Throws: If a library is missing.
    package init(_ settings: Settings, onEvent: @escaping @Sendable (Event) -> Void) throws(WebRTCError) {
        thread = try ConnectionThread.shared()
        state = ConnectionState(settings, onEvent)
        thread.perform { [thread, state] in thread.add(state) }
        guard settings.servers.contains(where: { $0.hasName }) else { return }
        try DetachedThread.start { [thread, state] in
            let servers = ICEServer.resolve(settings.servers)
            thread.perform { state.resume(with: servers) }
        }
    }

    deinit { close() }

    package func offer() { perform { state throws(WebRTCError) in try state.offer() } }

    package func answer(offer: String) { perform { state throws(WebRTCError) in try state.answer(offer) } }

    package func accept(answer: String) { perform { state throws(WebRTCError) in try state.accept(answer) } }

    /// Adds a candidate of the peer, before or after its description; an unusable one is ignored.
    package func add(candidate: String) {
        if let candidate = Candidate(candidate) { perform { $0.add(candidate) } }
    }

    /// Sends a message of at least one byte once the channels are open.
    ///
    /// An unreliable message is dropped if it would have to wait. The caller must bound what it sends reliably: the
    /// connection fails if 32 MiB are waiting.
    package func send(_ message: [UInt8], isReliable: Bool) {
        perform { state throws(WebRTCError) in try state.send(message, isReliable: isReliable) }
    }

    /// Sends the waiting messages that the network takes at once, and ends the connection.
    package func close() { thread.perform { [state] in if !state.hasEnded { state.close() } } }

    private func perform(_ job: @escaping ConnectionState.Job) { thread.perform { [state] in state.perform(job) } }
}
