package import MeshCore
import MeshCryptography
package import MeshRoom
package import MeshSignalling

/// A browser tab as a node of a room.
///
/// ``Node`` is the state machine, and ``Session`` drives it for a host that exchanges only bytes with it. The host's
/// adapters for WebRTC, WebSocket, WebCrypto and IndexedDB contain no protocol logic.
package enum Tab {
    /// Who carries the offers, answers and candidates of the peers that have no link yet.
    package enum Signalling: Sendable {
        case hub
        /// The application.
        case manual
        /// A broadcast medium among the tabs of one origin in one browser.
        case local
    }

    /// What a node is created from.
    package struct Plan: Sendable {
        /// The pass of the node's key.
        package var pass: Room.Pass
        /// The pass that the link's secret holds, from which invitations are made.
        package var invitation: Room.Pass
        package var link: RoomLink
        package var about: Bytes = Bytes()
        package var hasMedia: Bool = false
        /// Whether the tab has an inbox and sealed messages, announces its writes, and lists the vault for clients.
        ///
        /// The library always asks for it.
        package var extendsServices: Bool = false
        package var signalling: Signalling = .hub
        package var settings: Room.Network.Settings = Room.Network.Settings()
        /// A generator with a new seed for each start.
        package var random: Random

        package init(pass: Room.Pass, invitation: Room.Pass, link: RoomLink, random: Random) {
            self.pass = pass
            self.invitation = invitation
            self.link = link
            self.random = random
        }

        var node: KeyedNode { KeyedNode(Room.id(of: pass.holder), key: pass.holder) }
    }

    /// An error for the application.
    package struct Failure: Error {
        let code: Bytes
        let message: Bytes

        @inline(never)
        init(_ code: StaticString, _ message: StaticString) {
            self.init(code, explained: Bytes(stringLiteral: message))
        }

        init(_ code: StaticString, explained message: Bytes) {
            self.code = Bytes(stringLiteral: code)
            self.message = message
        }

        @inline(never)
        init(_ failure: Room.Failure) {
            code = failure.code
            message = failure.message
        }

        static var blocked: Failure { Failure("blocked", "this tab has blocked the peer") }
        static var readOnly: Failure { Failure("forbidden", "this link may only read") }

        /// The event that reports a failure which no call has caused.
        func problem(with peer: NodeID?) -> CBOR {
            .event(
                "problem",
                .object([.field("peer", CBOR(peer)), .field("code", .text(code)), .field("message", .text(message))]))
        }
    }

    /// A request of the application.
    package struct Call: Sendable {
        let id: Int64
        let method: Bytes
        let arguments: CBOR
    }

    /// Steps an inner machine, and returns its effects.
    package static func effects<Machine: StateMachine>(
        of machine: inout Machine, _ input: Input<Machine>, at now: Instant
    ) -> [Effect<Machine>] {
        var outbox = Outbox<Effect<Machine>>(capacity: 8)
        var effects: [Effect<Machine>] = []
        machine.step(input, at: now, into: &outbox)
        while !outbox.isEmpty { effects.append(outbox.take()) }
        return effects
    }
}

extension Random.Purpose {
    /// The first numbers of a tab's requests, and of its Raft group.
    static var tabNumber: Random.Purpose { Random.Purpose(0x5210) }
}
