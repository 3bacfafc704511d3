public import MeshCore

extension Mesh {
    /// The configuration of a node's diagnostic logging, with a level for each part.
    public struct Logging: Sendable {
        /// The verbosity of a part.
        public enum Level: Int, Sendable, Comparable, CaseIterable {
            case off
            /// Rare events: changes of leaders, members and links.
            case info
            /// All outputs of the protocols, which are thousands of lines a second under load.
            case debug

            public static func < (left: Level, right: Level) -> Bool { left.rawValue < right.rawValue }
        }

        /// The parts of a node.
        public enum Part: String, Sendable, CaseIterable {
            case transport
            case raft
            case swim
            case gossip
            /// Broadcasts and direct messages.
            case messages
        }

        /// A log line.
        public struct Line: Sendable {
            /// The wall-clock time.
            public let time: Instant
            public let node: NodeID
            public let part: Part
            /// The lowest level that includes this line.
            public let level: Level
            public let text: String

            package init(time: Instant, node: NodeID, part: Part, level: Level, text: String) {
                self.time = time
                self.node = node
                self.part = part
                self.level = level
                self.text = text
            }
        }

        /// The level of each part; parts that are not listed are not logged.
        public var levels: [Part: Level]
        /// Receives each line; called synchronously on the node's thread.
        public var write: @Sendable (Line) -> Void

        public init(_ levels: [Part: Level], write: @escaping @Sendable (Line) -> Void) {
            self.levels = levels
            self.write = write
        }
    }
}

extension Mesh.Logging {
    /// Logs an output of a protocol, if its level is enabled.
    func log(_ output: MeshNode.Output, _ node: NodeID, at now: Instant) {
        let category = output.logCategory
        log(Self.part(category.topic), category.isNotable ? .info : .debug, node, at: now, output.redactedDescription)
    }

    /// Logs a line, if its level is enabled.
    func log(_ part: Part, _ level: Level, _ node: NodeID, at now: Instant, _ text: @autoclosure () -> String) {
        guard let wanted = levels[part], wanted >= level else { return }
        write(Line(time: now, node: node, part: part, level: level, text: text()))
    }

    private static func part(_ topic: MeshNode.LogTopic) -> Part {
        switch topic {
        case .raft: .raft
        case .members: .swim
        case .gossip: .gossip
        case .messages: .messages
        }
    }
}
