import CWebRTC

/// The state of a ``PeerConnection``, which only the ``ConnectionThread`` uses.
@safe final class ConnectionState: @unchecked Sendable {
    typealias Job = @Sendable (ConnectionState) throws(WebRTCError) -> Void

    /// The most remote candidates, which bounds the checks that a peer can have this node send.
    private static let candidateLimit: Int = 32
    private static let queueLimit: Int = 32 << 20
    /// The longest wait of a description for its candidates; libnice may never finish if a server refuses TCP.
    private static let gatheringLimit: Duration = .seconds(5)

    private var settings: PeerConnection.Settings
    private let onEvent: @Sendable (PeerConnection.Event) -> Void
    private var handle: OpaquePointer?
    private var local: SessionDescription = SessionDescription()
    private var remoteMessageLimit: Int = 0
    private var isDescribed: Bool = false
    private var gatheringDeadline: ContinuousClock.Instant?
    private var progress: ConnectionProgress = ConnectionProgress()
    private var reportedProgress: ConnectionProgress = ConnectionProgress()
    /// What the libraries have reported; it is handled after they return, because they are not reentrant.
    private var events: [(kind: mesh_rtc_event, bytes: [UInt8])] = []
    /// The reliable messages that usrsctp has not taken yet.
    private var queue: ArraySlice<[UInt8]> = []
    private var queuedBytes: Int = 0
    private(set) var hasEnded: Bool = false
    /// The calls that wait until the names of the servers are resolved; `nil` if none has to.
    private var postponed: [Job]?

    init(_ settings: PeerConnection.Settings, _ onEvent: @escaping @Sendable (PeerConnection.Event) -> Void) {
        self.settings = settings
        self.onEvent = onEvent
        postponed = settings.servers.contains { $0.hasName } ? [] : nil
    }

    func perform(_ job: @escaping Job) {
        guard !hasEnded else { return }
        guard postponed == nil else { return postponed?.append(job) ?? () }
        do throws(WebRTCError) { try job(self) } catch { fail(error.description) }
    }

    /// Continues with the servers whose addresses are known.
    func resume(with servers: [ICEServer]) {
        settings.servers = servers
        for job in postponed.take() ?? [] { perform(job) }
    }

    // MARK: - Negotiation

    func offer() throws(WebRTCError) { try start(isOfferer: true) }

    func answer(_ text: String) throws(WebRTCError) {
        let offer = try SessionDescription(parsing: text)
        (local.mid, local.isLegacy) = (offer.mid, offer.isLegacy)
        // RFC 5763, section 5: the active side can start as soon as ICE allows.
        local.setup = offer.setup == .active ? .passive : .active
        try start(isOfferer: false)
        setRemote(offer, isDTLSClient: local.setup == .active)
    }

    func accept(_ text: String) throws(WebRTCError) {
        let answer = try SessionDescription(parsing: text)
        guard unsafe handle != nil, !progress.hasRemoteDescription, answer.setup != .either else {
            throw WebRTCError("the description is no answer to an offer of this node")
        }
        setRemote(answer, isDTLSClient: answer.setup == .passive)
    }

    private func start(isOfferer: Bool) throws(WebRTCError) {
        guard unsafe handle == nil else { throw WebRTCError("a native node cannot renegotiate a connection") }
        let alphabet = Array("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789")
        local.ufrag = String((0..<8).compactMap { _ in alphabet.randomElement() })
        local.password = String((0..<24).compactMap { _ in alphabet.randomElement() })
        unsafe handle = mesh_rtc_create(
            isOfferer, local.ufrag, local.password,
            { owner, kind, bytes, count in
                let state = unsafe Unmanaged<ConnectionState>.fromOpaque(owner).takeUnretainedValue()
                state.events.append((kind, unsafe Array(UnsafeBufferPointer(start: bytes, count: count))))
            }, Unmanaged.passUnretained(self).toOpaque())
        guard let handle = unsafe handle else { throw WebRTCError("OpenSSL offers no DTLS 1.2 with ECDSA") }
        local.fingerprints = [fingerprint(isRemote: false)]
        try unsafe gather(handle)
        if settings.trickles { describe() } else { gatheringDeadline = ContinuousClock.now + Self.gatheringLimit }
    }

    private func gather(_ handle: OpaquePointer) throws(WebRTCError) {
        for address in settings.addresses where unsafe !mesh_rtc_add_address(handle, address) {
            throw WebRTCError("\(address) is not an IP address")
        }
        if let ports = settings.ports { unsafe mesh_rtc_set_ports(handle, ports.lowerBound, ports.upperBound) }
        if let stun = settings.servers.first(where: { $0.kind == .stun }) {
            unsafe mesh_rtc_set_stun(handle, stun.host, stun.port)
        }
        for turn in settings.servers.filter({ $0.kind != .stun }).prefix(8) {
            let isTCP = turn.kind == .turnOverTCP
            guard unsafe mesh_rtc_add_turn(handle, turn.host, turn.port, isTCP, turn.username, turn.password) else {
                throw WebRTCError("libnice refuses the server \(turn)")
            }
        }
        guard unsafe mesh_rtc_gather(handle) else {
            throw WebRTCError("no UDP port is free for WebRTC, or its address does not belong to this machine")
        }
    }

    private func describe() {
        guard !exchange(&isDescribed, with: true) else { return }
        onEvent(.described(local.text))
    }

    private func setRemote(_ remote: SessionDescription, isDTLSClient: Bool) {
        guard let handle = unsafe handle else { return }
        unsafe mesh_rtc_set_remote(
            handle, remote.ufrag, remote.password, Array(remote.fingerprints.joined()), remote.fingerprints.count,
            isDTLSClient, remote.sctpPort)
        remoteMessageLimit = remote.messageLimit
        progress.hasRemoteDescription = true
        for candidate in exchange(&progress.remoteCandidates, with: []) + remote.candidates { add(candidate) }
    }

    func add(_ candidate: Candidate) {
        guard candidate.isUDP, progress.remoteCandidates.count < Self.candidateLimit,
            !progress.remoteCandidates.contains(candidate)
        else { return }
        progress.remoteCandidates.append(candidate)
        // libnice resolves no names. A peer that conceals its address reveals it by its checks.
        guard let handle = unsafe handle, progress.hasRemoteDescription, !candidate.isConcealed else { return }
        if unsafe !mesh_rtc_add_candidate(handle, "a=\(candidate)") { progress.remoteCandidates.removeLast() }
    }

    // MARK: - Messages

    func send(_ message: [UInt8], isReliable: Bool) throws(WebRTCError) {
        let limit = min(remoteMessageLimit == 0 ? .max : remoteMessageLimit, Int(mesh_rtc_message_limit))
        guard (1...limit).contains(message.count) else {
            throw WebRTCError("the peer accepts messages of 1 to \(limit) bytes, not of \(message.count)")
        }
        guard isReliable else {
            if let handle = unsafe handle { _ = unsafe mesh_rtc_send(handle, false, message, message.count) }
            return
        }
        guard queuedBytes < Self.queueLimit else { throw WebRTCError("the peer does not read its messages") }
        queue.append(message)
        queuedBytes += message.count
        if queue.count == 1 { flush() }
    }

    private func flush() {
        guard let handle = unsafe handle else { return }
        while let message = queue.first, unsafe mesh_rtc_send(handle, true, message, message.count) {
            queuedBytes -= message.count
            // A slice would otherwise keep the message alive.
            queue[queue.startIndex] = []
            queue.removeFirst()
        }
        if queue.isEmpty { queue = [] }
    }

    // MARK: - Events

    /// Sends what is waiting and reports what has happened; returns whether the connection still exists.
    func advance() -> Bool {
        flush()
        let events = exchange(&events, with: [])
        for (kind, bytes) in events where !hasEnded { handle(kind, bytes) }
        if !hasEnded, !isDescribed, let gatheringDeadline, gatheringDeadline <= ContinuousClock.now { describe() }
        if !hasEnded, progress != reportedProgress {
            reportedProgress = progress
            onEvent(.progressed(progress))
        }
        return !hasEnded
    }

    private func handle(_ kind: mesh_rtc_event, _ bytes: [UInt8]) {
        switch kind {
        case .candidate:
            // RFC 8838, section 9: peer-reflexive candidates are not signalled.
            guard let candidate = Candidate(String(decoding: bytes, as: UTF8.self)), candidate.kind != .peerReflexive
            else { return }
            progress.localCandidates.append(candidate)
            if isDescribed { onEvent(.candidate(candidate)) } else { local.candidates.append(candidate) }
        case .gathered:
            progress.isGathered = true
            describe()
        case .routed:
            guard let local = selected(isRemote: false), let remote = selected(isRemote: true) else { return }
            progress.route = ConnectionProgress.Route(local: local, remote: remote)
        case .open:
            progress.isOpen = true
            onEvent(.opened(local: fingerprint(isRemote: false), remote: fingerprint(isRemote: true)))
        case .reliable_message: onEvent(.received(bytes, isReliable: true))
        case .unreliable_message: onEvent(.received(bytes, isReliable: false))
        case .closed: fail(String(decoding: bytes, as: UTF8.self))
        }
    }

    private func fingerprint(isRemote: Bool) -> [UInt8] {
        var hash = [UInt8](repeating: 0, count: Int(mesh_rtc_fingerprint_bytes))
        if let handle = unsafe handle { unsafe mesh_rtc_fingerprint(handle, isRemote, &hash) }
        return hash
    }

    private func selected(isRemote: Bool) -> Candidate? {
        var line = [CChar](repeating: 0, count: 256)
        guard let handle = unsafe handle, unsafe mesh_rtc_selected(handle, isRemote, &line, line.count) else {
            return nil
        }
        return Candidate(String(terminated: line))
    }

    func fail(_ reason: String) {
        close()
        onEvent(.closed(reason))
    }

    func close() {
        flush()
        if let handle = unsafe handle { unsafe mesh_rtc_destroy(handle) }
        unsafe handle = nil
        (hasEnded, queue) = (true, [])
    }
}
