import MeshCodable
import MeshCore
import ProtocolKit

/// A server on n1 that grants a lock once, and clients that ask for it.
enum Lock: PropertySubject {
    enum Message: CodableMessage {
        case ask
        case grant(to: NodeID)
    }

    struct Server: StateMachine {
        typealias Message = Lock.Message
        struct Grant: CodableValue { var holder: NodeID }
        typealias Stable = LastRecord<Grant>

        let isDurable: Bool
        var holder: NodeID?

        mutating func restore(_ stable: Stable) { holder = stable.value?.holder }

        mutating func step(_ input: consuming Input<Server>, at now: Instant, into outbox: inout Effects) {
            guard case .receive(.ask, from: let client) = input, holder == nil else { return }
            holder = client
            outbox.log("grants the lock to \(client)")
            if isDurable { outbox.persist(Grant(holder: client)) }
            outbox.send(.grant(to: client), to: client)
        }
    }

    struct Client: StateMachine {
        typealias Message = Lock.Message
        enum Timer: String, Traceable { case ask }

        let retry: Duration
        var holdsLock = false

        mutating func step(_ input: consuming Input<Client>, at now: Instant, into outbox: inout Effects) {
            switch input {
            case .restarted, .timer:
                outbox.send(.ask, to: NodeID(1))
                outbox.setTimer(.ask, at: now + retry)
            case .receive: holdsLock = true
            case .command, .persisted: break
            }
        }
    }

    struct Settings: CustomSettings {
        var isDurable = true
        var retry = Duration.seconds(4)

        mutating func list(into list: inout SettingList) {
            list.add("durable", &isDurable)
            list.add("retry", &retry)
            if retry <= .zero { list.reject("retry must be positive") }
        }
    }

    typealias Node = EitherMachine<Server, Client>

    static var name: StaticString { "lock" }

    static func makeMachine(_ plan: NodePlan<Settings>) -> Node {
        plan.id == NodeID(1)
            ? .first(Server(isDurable: plan.settings.isDurable)) : .second(Client(retry: plan.settings.retry))
    }

    static let properties: [ClusterProperty<Node>] = [
        .always("exclusion") { nodes in nodes.count { $0.second?.holdsLock == true } <= 1 },
        .always("honest-exclusion") { nodes in nodes.honest.count { $0.second?.holdsLock == true } <= 1 },
        .always("stored-first") { nodes in
            guard nodes[NodeID(1)]?.first?.isDurable == true else { return true }
            return nodes.disks[0].first.value != nil || nodes.allSatisfy { $0.second?.holdsLock != true }
        },
        .eventually("granted") { nodes in nodes.compactMap(\.first).allSatisfy { $0.holder != nil } },
    ]

    /// A scenario in which the server crashes after its grant.
    static func scenario(durable: String, expect: String = "lock-safety") -> String {
        """
        scenario "The server crashes"
        format 2
        duration 12s
        cluster
          nodes 3
          run lock
          lock durable \(durable)  retry 2s
        network
          latency 1ms..5ms
        timeline
          at 1s  crash n1 for 10ms
        expect
          always \(expect)
        """
    }
}
