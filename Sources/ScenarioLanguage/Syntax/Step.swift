package import MeshCore

extension Scenario {
    /// A line of the `steps` section, which is the next event of a run in which nothing happens by itself.
    package struct Step: Equatable, Sendable {
        package enum Kind: Equatable, Sendable {
            /// A message arrives: `deliver n1 -> n2 "prepare 1"`.
            case deliver(from: NodeID)
            /// A copy of a message arrives, and the message stays in flight: `duplicate n1 -> n2 "prepare 1"`.
            case duplicate(from: NodeID)
            /// A timer fires: `timer n2 "election"`.
            case timer
            /// The oldest batch of records becomes durable: `sync n2`.
            case sync
            /// The node crashes: `crash n2 losing unsynced`.
            case crash(CrashMode)
            /// The node starts after a crash: `restart n2`.
            case restart
            /// A client of the first workload begins an operation: `request n1 "put" client 2`.
            case request
            /// A client sends its pending request again: `retry n3 client 2`.
            case retry
        }

        package var kind: Kind
        /// The node at which the event happens.
        package var node: NodeID
        /// The text of the message or the timer, or the name of the operation; `nil` matches all.
        package var label: Bytes?
        /// Selects one of several matching messages or timers, or the client; it counts from 1.
        package var number: Int

        package init(_ kind: Kind, at node: NodeID, label: Bytes? = nil, number: Int = 1) {
            self.kind = kind
            self.node = node
            self.label = label
            self.number = number
        }

        /// The step as a line of a file.
        package var text: String {
            var printer = ScenarioPrinter()
            StepsSection.write(self, to: &printer)
            return String(decoding: printer.bytes, as: UTF8.self)
        }
    }
}

extension Scenario.Operation {
    /// The name of the operation in a `mix`.
    package var word: Bytes { Keywords.operations.first { $0.value == self }?.word ?? Bytes() }
}
