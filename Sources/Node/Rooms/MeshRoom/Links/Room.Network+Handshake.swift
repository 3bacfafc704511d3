import MeshCore
import MeshCryptography

/// Binds a DTLS session to the keys of two passes.
///
/// Each side signs the hashes of both certificates. Whoever carried the signals and put itself in between has another
/// certificate on each side, so neither signature fits.
extension Room.Network {
    private static var context: Bytes { "room link" }

    private func transcript(_ signer: Room.Profile, isOfferer: Bool, own: Bytes, other: Bytes) -> Bytes {
        var writer = WireWriter()
        writer.fields(signer, isOfferer, own, other)
        return Bytes(writer.take())
    }

    mutating func beginHandshake(on number: UInt32, local: Bytes, remote: Bytes) {
        guard var connection = connections[number], connection.phase == .connecting else { return }
        guard local.count == 32, remote.count == 32 else {
            return fail(number, Room.Failure(.handshake, "the DTLS certificates are unknown"))
        }
        (connection.phase, connection.localHash, connection.remoteHash) = (.greeting, local, remote)
        connections[number] = connection
        let text = transcript(profile, isOfferer: connection.isOfferer, own: local, other: remote)
        enqueue(.greet(connection: number), [.sign(text, context: Self.context)])
        releaseHeldMessages(of: number)
    }

    mutating func sendHello(on number: UInt32, signature: Bytes?) {
        guard let signature else { return fail(number, Room.Failure(.handshake, "the key could not sign")) }
        var writer = WireWriter()
        writer.fields(Room.version, profile, signature)
        transmit(Room.Frame(.hello, Bytes(writer.take())), on: number)
    }

    mutating func handleHello(_ frame: Room.Frame, on number: UInt32) throws(Room.Failure) {
        guard let connection = connections[number] else { return }
        var reader = WireReader(frame.body)
        guard frame.kind == .hello, (try? reader.byte()) == Room.version else { throw Room.Failure(.version) }
        guard let other = try? Room.Profile(from: &reader), let signature = try? reader.bytes(limit: 64) else {
            throw Room.Failure(.violation, "a malformed hello")
        }
        // An older peer would misread what tabs write. The nodes of a cluster stay linked while they are upgraded.
        guard other.features.contains(.writeBases) || other.pass.role == .member && pass.role == .member else {
            throw Room.Failure(.version, "the peer is older; reload its page, or upgrade it")
        }
        guard other.pass.holder == connection.key else { throw Room.Failure(.forged, "another key than expected") }
        let text = transcript(
            other, isOfferer: !connection.isOfferer, own: connection.remoteHash, other: connection.localHash)
        let proof = Cryptography.Operation.verify(
            text, context: Self.context, signature: signature, signer: connection.key)
        let checks = try verifications(of: other.pass)
        connections[number]?.phase = .verifying
        enqueue(.admit(connection: number, other), checks + [proof])
    }

    /// Returns the verifications that a pass still needs.
    func verifications(of other: Room.Pass) throws(Room.Failure) -> [Cryptography.Operation] {
        guard other.issuer == pass.issuer else { throw Room.Failure(.wrongRoom) }
        guard !other.isExpired(at: now) else { throw Room.Failure(.passExpired) }
        return members[Room.id(of: other.holder)]?.profile.pass == other ? [] : other.verifications
    }

    mutating func finishHandshake(on number: UInt32, with other: Room.Profile, isAuthentic: Bool) {
        guard let peer = connections[number]?.peer else { return }
        guard isAuthentic else { return fail(number, Room.Failure(.forged)) }
        guard links.contains(peer) || links.count < settings.linkLimit, register(other) else {
            return fail(number, Room.Failure(.crowded))
        }
        let isRedundant = members[peer]?.nextHop != nil
        if let earlier = links[peer] { close(earlier, telling: nil) }
        links[peer] = number
        connections[number]?.phase = .linked
        connections[number]?.idleTicks = 0
        members[peer]?.failure = nil
        handleChangeOfLinks(isUrgent: !isRedundant)
        // A peer that was reachable has the announcements, and gets the missing ones after a later summary.
        if !isRedundant { sendSummary(to: peer) }
        releaseHeldMessages(of: number)
    }
}
