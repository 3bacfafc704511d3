import MeshCore
import MeshCryptography
import MeshRoom
import MeshSignalling

extension Tab {
    /// A link for others, which waits for the signature of this tab's link.
    struct Invitation: Sendable {
        let call: Int64
        let secret: Bytes
        let key: PeerKey
        let role: Room.Role
        let expiry: UInt64

        func reply(signature: Bytes?, _ plan: Plan) -> CBOR {
            guard let signature else { return .error(call, .cryptography) }
            var link = plan.link
            link.secret = secret
            link.others.removeAll { $0.name == "name" }
            link.token = plan.invitation.granting(key, role: role, expiry: expiry, signature: signature).token
            return .done(call, .text(link.text))
        }
    }
}

extension Tab.Failure {
    static var cryptography: Tab.Failure { Tab.Failure("cryptography", "the platform could not make a signature") }
}

extension Tab.Node {
    mutating func invite(_ call: Tab.Call) throws(Tab.Failure) {
        let arguments = call.arguments
        let (secret, lifetime) = (try arguments["secret"].string(), try arguments["lifetime"].count())
        let role: Room.Role = arguments["role"].isWord("writer") ? .writer : .reader
        guard secret.count == 32, lifetime > 0, role == .writer || arguments["role"].isWord("reader") else {
            throw Tab.Failure("bad-argument", "an invitation needs the role reader or writer, and a lifetime")
        }
        guard role <= plan.invitation.role else { throw .readOnly }
        guard plan.invitation.length + 2 <= Room.Pass.lengthLimit else {
            throw Tab.Failure("forbidden", "this link has been passed on too often to make invitations")
        }
        let invitation = Tab.Invitation(
            call: call.id, secret: secret, key: try arguments["key"].key(), role: role,
            expiry: UInt64(clamping: now.nanoseconds / 1_000_000_000) + UInt64(lifetime))
        let operation = plan.invitation.request(for: invitation.key, role: role, expiry: invitation.expiry)
        ask(.invitation(invitation), .request(operation, withSecret: true))
    }
}
