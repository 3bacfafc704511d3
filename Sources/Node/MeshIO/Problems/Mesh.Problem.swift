public import MeshCore

extension Mesh {
    /// Something that is wrong at a node, with advice for its operator.
    public struct Problem: Hashable, Sendable, CustomStringConvertible {
        /// The class of a problem; later versions add kinds, and an application can define its own.
        public struct Kind: Hashable, Sendable, CustomStringConvertible {
            /// The name in JSON and in metrics, such as `channel-damaged`.
            public let name: String

            /// Creates a kind whose name consists of lowercase words and hyphens.
            public init(_ name: String) { self.name = name }

            public var description: String { name }
        }

        /// How much a problem affects the node.
        public enum Severity: String, Hashable, Sendable {
            /// The node works, but its operator should act.
            case warning
            /// The node cannot do part of its job, and is not healthy.
            case error
        }

        public let kind: Kind
        /// What is affected, such as a channel's name or a peer; empty if it is the whole node.
        public let subject: String
        public let severity: Severity
        /// What is wrong, and what to do about it.
        public let text: String
        /// The wall-clock time at which the problem was first raised.
        public let since: Instant

        /// The severity and the text, on one line.
        public var description: String { "\(severity.rawValue): \(Self.escaped(text))" }

        /// Escapes control characters and direction marks, because texts quote names that users chose.
        package static func escaped(_ text: String) -> String {
            text.unicodeScalars.map { scalar in
                let isSpecial = [.control, .format, .unassigned].contains(scalar.properties.generalCategory)
                return isSpecial ? scalar.escaped(asASCII: true) : String(scalar)
            }.joined()
        }

        package var json: JSON {
            [
                "kind": .text(kind.name), "subject": .text(subject), "severity": .text(severity.rawValue),
                "text": .text(text), "since": .time(since),
            ]
        }
    }
}

extension Mesh.Problem.Kind {
    /// A peer refuses links until an operator intervenes.
    public static let linkRefused: Self = Self("link-refused")
    /// The file with the trusted keys cannot be written.
    public static let trustFileUnwritable: Self = Self("trust-file-unwritable")
    /// A protocol ignored an invalid message.
    public static let messageIgnored: Self = Self("message-ignored")
    /// A message was dropped, because it exceeds the size limit of a link.
    public static let messageTooLarge: Self = Self("message-too-large")
    /// A direct message was not acknowledged.
    public static let messageUndeliverable: Self = Self("message-undeliverable")
    /// An error has stopped the node.
    public static let nodeFailed: Self = Self("node-failed")
}

extension JSON {
    /// A wall-clock time in milliseconds since 1970, or `null`.
    package static func time(_ time: Instant?) -> JSON {
        time.map { .number(UInt64(clamping: $0.nanoseconds / 1_000_000)) } ?? .null
    }
}
