package import MeshCore

extension Scenario {
    /// Something that a node does, at which a fault can be aimed: `rename of "*.tmp"`, `send of "raft.vote"`.
    public struct Point: Equatable, Sendable, CustomStringConvertible {
        package enum Kind: UInt8, Equatable, Sendable, CaseIterable {
            case create, write, truncate, sync, rename, unlink
            case send, receive, store, timer, reply
            case print, election, stepDown
        }

        package var kind: Kind
        /// A path, a part of a line, or the name of a message, record or timer; `*` stands for any text.
        package var pattern: Bytes

        package init(_ kind: Kind, _ pattern: Bytes = Bytes()) {
            self.kind = kind
            self.pattern = pattern
        }

        /// The point in scenario syntax.
        public var description: String { kind.verb == nil ? "\(kind.noun)" : "\(kind.noun) of \(quoted(pattern))" }

        /// Whether the pattern matches a whole name, or a part of a printed line.
        ///
        /// - Complexity: O(length of the name times length of the pattern).
        package func matches(_ name: Bytes) -> Bool {
            let isPart: Bool = kind == .print
            var next: Int = 0
            var position: Int = 0
            // Where the latest star ends in the pattern, and in the name.
            var star: (next: Int, position: Int)? = isPart ? (0, 0) : nil
            while next < pattern.count || (position < name.count && !isPart) {
                if next < pattern.count, pattern[next] == UInt8(ascii: "*") {
                    next += 1
                    star = (next, position)
                } else if next < pattern.count, position < name.count, pattern[next] == name[position] {
                    next += 1
                    position += 1
                } else if let latest = star, latest.position < name.count {
                    next = latest.next
                    position = latest.position + 1
                    star = (next, position)
                } else {
                    return false
                }
            }
            return true
        }
    }

    /// Makes an action wait for a point: `crash n1 before rename 2 of "*.tmp"`.
    package struct Aim: Equatable, Sendable {
        package var point: Point
        package var isBefore: Bool
        /// The one-based number of the occurrence, counted from the line's trigger.
        package var count: Int64
        /// When the action stops waiting; `nil` means at `heal everything`.
        package var until: Setting<Interval>?

        package init(_ point: Point, isBefore: Bool, count: Int64 = 1) {
            self.point = point
            self.isBefore = isBefore
            self.count = count
        }
    }
}

extension Scenario.Point.Kind {
    private var words: (noun: Bytes, verb: Bytes?) {
        switch self {
        case .create: ("create", "creates")
        case .write: ("write", "writes")
        case .truncate: ("truncate", "truncates")
        case .sync: ("sync", "syncs")
        case .rename: ("rename", "renames")
        case .unlink: ("unlink", "unlinks")
        case .send: ("send", "sends")
        case .receive: ("receive", "receives")
        case .store: ("store", "stores")
        case .timer: ("timer", "fires")
        case .reply: ("reply", nil)
        case .print: ("print", "prints")
        case .election: ("election", nil)
        case .stepDown: ("step-down", nil)
        }
    }

    /// The word after `before` or `after`.
    var noun: Bytes { words.noun }
    /// The word in an event; `nil` for the kinds without a pattern.
    var verb: Bytes? { words.verb }

    /// Whether only processes have such points.
    package var isDiskCall: Bool { rawValue <= Self.unlink.rawValue }
    /// Whether only state machines have such points.
    var isOfMachines: Bool { !isDiskCall && rawValue <= Self.reply.rawValue }
    /// Whether a run can stop just before it; the others are known only once they have happened.
    package var hasBefore: Bool { isDiskCall || self == .receive || self == .store || self == .timer }
}

extension Scenario.Action {
    /// The nodes whose points an aimed action waits for: its first target other than `rest`.
    package var watchedTarget: Scenario.Target { targets.first { $0 != .rest } ?? .all }
}
