import MeshCore

/// A machine whose messages are the encodings of another machine's.
///
/// A message is encoded by the step that sends it, as in a simulation, however long it then waits for the disk.
struct EncodingMachine<Inner: StateMachine>: StateMachine where Inner.Message: WireCodable {
    typealias Message = RawMessage
    typealias Timer = Inner.Timer
    typealias Command = Inner.Command
    typealias Output = Inner.Output
    typealias Stable = Inner.Stable

    var inner: Inner
    let problems: ProblemRegistry

    mutating func restore(_ stable: Stable) { inner.restore(stable) }

    mutating func step(_ input: consuming Input<Self>, at now: Instant, into outbox: inout Effects) {
        guard let input = decoded(input) else { return }
        outbox.relay {
            inner.step(input, at: now, into: &$0)
        } as: { (effect: consuming Effect<Inner>, outbox: inout Effects) in
            outbox.append(Self.encoded(effect))
        }
    }

    private func decoded(_ input: Input<Self>) -> Input<Inner>? {
        switch input {
        case .receive(let message, from: let peer):
            do {
                return .receive(try Inner.Message.decoding(Bytes(message.bytes)), from: peer)
            } catch {
                // A peer that runs another application may send anything, so the node continues.
                problems.reportUndecodable(from: peer, error)
                return nil
            }
        case .timer(let timer): return .timer(timer)
        case .command(let command): return .command(command)
        case .persisted(let ticket): return .persisted(ticket)
        case .restarted: return .restarted
        }
    }

    private static func encoded(_ effect: Effect<Inner>) -> Effect<Self> {
        switch effect {
        case .send(let message, to: let peer):
            var writer = WireWriter()
            message.encode(into: &writer)
            return .send(RawMessage(bytes: writer.take()), to: peer)
        case .setTimer(let timer, at: let instant): return .setTimer(timer, at: instant)
        case .cancelTimer(let timer): return .cancelTimer(timer)
        case .persist(let record, let ticket): return .persist(record, ticket)
        case .output(let output): return .output(output)
        }
    }
}
