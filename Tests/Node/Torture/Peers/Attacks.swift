import Glibc
import MeshCore
import MeshRuntime

/// The keys, tokens and random data that hostile peers use.
struct AttackContext {
    let port: UInt16
    /// An unknown key; the next two are a trusted key that misbehaves and a revoked key.
    let unknownKey: TLSContext
    let trustedKey: TLSContext
    let revokedKey: TLSContext
    let expiredToken: [UInt8]
    let usedToken: [UInt8]
    let foreignToken: [UInt8]
    let random = Random(seed: 3)

    /// Returns `count` pseudorandom bytes that are determined by the round.
    func noise(_ round: Int, _ count: Int) -> [UInt8] {
        (0..<count).map { UInt8(truncatingIfNeeded: random.bits(.init(0x7f02), UInt64(round), UInt64($0))) }
    }
}

/// An action of a hostile peer, and the reason for which the node must refuse it.
struct Attack {
    let name: String
    let reason: Refusal
    /// The attack's share of all bad inputs in thousandths; attacks that need a TLS handshake are rarer.
    let share: Int
    /// Performs the attack once, and returns the reason that the node gave if one was expected.
    let run: (AttackContext, Int) -> Refusal?

    static var all: [Attack] {
        [
            Attack(name: "noise instead of TLS", reason: .brokenTLS, share: 80) { context, round in
                guard let link = HostileLink(to: context.port, context.unknownKey) else { return nil }
                // Avoid a valid TLS record prefix, because the node would wait for the rest of the record.
                link.sendRaw([UInt8(round % 20), 9] + context.noise(round, 16 + round % 500))
                link.waitForClose()
                return .brokenTLS
            },
            handshake("an unknown key", .unknownKey, { $0.unknownKey }),
            handshake("a revoked key", .revoked, { $0.revokedKey }),
            handshake("an expired token", .expiredToken, { $0.unknownKey }, { $0.expiredToken }),
            handshake("a token that was already used", .usedToken, { $0.unknownKey }, { $0.usedToken }),
            handshake("another member's token", .foreignToken, { $0.unknownKey }, { $0.foreignToken }),
            Attack(name: "a forged token", reason: .malformedToken, share: 5) { context, round in
                open(context, context.unknownKey) { link in
                    _ = link.sendHello(token: context.noise(round, context.usedToken.count))
                    return link.closeReason() ?? .malformedToken
                }
            },
            frame("a message before the handshake", .malformedFrame, sendsHello: false) { _, _ in
                HostileLink.frame(.message) { $0.byte(1) }
            },
            frame("a handshake with another version", .unknownVersion, sendsHello: false) { _, round in
                HostileLink.frame(.hello) { $0.byte(UInt8(2 + round % 250)) }
            },
            frame("a frame over the limit", .oversizedFrame) { _, round in [0, 0, UInt8(round % 256), 0xff, 2] },
            frame("an unknown frame kind", .malformedFrame) { _, round in [9, 0, 0, 0, UInt8(100 + round % 100)] },
            frame("a malformed message", .malformedMessage) { context, round in
                HostileLink.frame(.message) { writer in
                    // The current version, but an unknown protocol.
                    writer.byte(Frame.version)
                    writer.byte(UInt8(100 + round % 100))
                    for byte in context.noise(round, round % 900) { writer.byte(byte) }
                }
            },
            frame("a malformed trust update", .malformedFrame) { context, round in
                HostileLink.frame(.trustUpdates) { writer in
                    writer.byte(60)
                    for byte in context.noise(round, round % 900) { writer.byte(byte) }
                }
            },
        ]
    }

    /// Opens a TLS link with the given key and passes it to `body`.
    private static func open(_ context: AttackContext, _ key: TLSContext, _ body: (HostileLink) -> Refusal?) -> Refusal?
    {
        guard let link = HostileLink(to: context.port, key), link.secure() else { return nil }
        return body(link)
    }

    private static func handshake(
        _ name: String, _ reason: Refusal, _ key: @escaping (AttackContext) -> TLSContext,
        _ token: @escaping (AttackContext) -> [UInt8] = { _ in [] }
    ) -> Attack {
        Attack(name: name, reason: reason, share: 5) { context, _ in
            open(context, key(context)) { link in
                link.write(
                    HostileLink.frame(.hello) { writer in
                        var hello = LinkFrame.Hello(instance: 1)
                        hello.token = token(context)
                        hello.encode(into: &writer)
                    })
                return link.closeReason()
            }
        }
    }

    /// An attack in which a trusted peer sends a frame after its handshake or instead of it.
    private static func frame(
        _ name: String, _ reason: Refusal, sendsHello: Bool = true, _ bytes: @escaping (AttackContext, Int) -> [UInt8]
    ) -> Attack {
        Attack(name: name, reason: reason, share: 5) { context, round in
            open(context, context.trustedKey) { link in
                if sendsHello, !link.sendHello() { return nil }
                link.write(bytes(context, round))
                return link.closeReason()
            }
        }
    }
}
