import COpenSSL
import MeshCore
import MeshCryptography
import MeshRoom
import MeshSignalling

/// The link with which a node enters a room, and from which it signs its own pass and invitations.
struct RoomCredentials: Sendable {
    let link: RoomLink
    /// The pass that the link's secret holds, and that secret.
    private let pass: Room.Pass
    private let signer: OpenSSLCryptography

    /// Reads a link, and checks that it lets a native node in.
    init(link text: String) throws(MeshError) {
        do { link = try RoomLink(parsing: Bytes(text)) } catch { throw .configuration(error.description) }
        guard let secret = link.secret.flatMap({ Identity(seed: $0.storage) }) else {
            throw .configuration("the room's link has no secret; copy the whole link")
        }
        do { pass = try Room.Pass(link: link, secretKey: PeerKey(secret.publicKey)) } catch {
            throw .configuration("\(error.message)")
        }
        signer = OpenSSLCryptography(secret)
        for operation in pass.verifications where (try? signer.perform(operation).get()) == nil {
            throw .configuration("the room's link is not authentic; copy the whole link")
        }
        guard pass.role == .member else {
            throw .configuration("this link is for guests; a node needs one from \"mesh invite FOLDER --role member\"")
        }
    }

    func makePass(
        for key: PublicKey, role: Room.Role = .member, expiry: UInt64 = .max
    ) throws(MeshError) -> Room.Pass {
        guard let signature = try? signer.perform(pass.request(for: PeerKey(key), role: role, expiry: expiry)).get()
        else { throw .configuration("OpenSSL cannot sign a pass") }
        return pass.granting(PeerKey(key), role: role, expiry: expiry, signature: signature)
    }

    /// Returns a link with a new secret, to which this link's secret grants a role.
    func invitation(_ role: Room.Role, for lifetime: Interval?, at now: Instant) throws(MeshError) -> String {
        guard lifetime ?? .seconds(1) >= .seconds(1) else { throw .configuration("a link must last at least 1s") }
        guard !pass.isExpired(at: now) else { throw .configuration("the link of this node has expired") }
        // Whoever opens the invitation adds one more grant.
        guard pass.length + 2 <= Room.Pass.lengthLimit else {
            throw .configuration("this node's link has been passed on too often; invite from an earlier node")
        }
        guard let seed = try? OpenSSLCryptography.random(count: 32), let secret = Identity(seed: seed) else {
            throw .configuration("OpenSSL cannot generate a key")
        }
        let expiry = lifetime.map { UInt64(clamping: now.nanoseconds / 1_000_000_000 + $0.nanoseconds / 1_000_000_000) }
        var invitation = link
        invitation.secret = Bytes(seed)
        invitation.token = try makePass(for: secret.publicKey, role: role, expiry: expiry ?? .max).token
        // A tab then uses the cluster's DHT and vault from its start.
        invitation.others.removeAll { $0.name == "cluster" }
        invitation.others.append(RoomLink.Parameter(name: "cluster", value: "1"))
        return String(decoding: invitation.text.slice, as: UTF8.self)
    }
}

extension Identity {
    /// Creates the identity with a 32-byte private key; `nil` if OpenSSL refuses it.
    package init?(seed: [UInt8]) {
        guard let key = unsafe EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nil, seed, seed.count) else { return nil }
        unsafe self.init(owning: key)
    }
}
