public import MeshCore
public import Simulator

/// The space-time diagram of a run, as a stream of records for web pages and images.
///
/// Records are in the order of virtual time and are never retracted, so a run can be drawn while it progresses: call
/// ``BasicRun/beginDiagram()`` once, then ``BasicRun/takeDiagram()`` after each part of the run. As text, a record is a
/// line of JSON; a line with only a number advances virtual time by that many nanoseconds.
///
/// ```text
/// ["run",1,{"title":"..","seed":"7","nodes":5,"start":0,"end":25000000000,"event":5}]   always first
/// ["x","raft append term 2 .."]     a string; strings, messages and events are each numbered from 0
/// ["i",NODE,KIND,TEXT]              event: a timer (1), command (2), completed write (3) or restart (4)
/// ["r",NODE,MESSAGE,FLAGS]          event: a message arrives; FLAGS: 1 duplicate, 2 late, 4 corrupt
/// ["u",NODE,FROM,TEXT]              event: a message arrives that was sent before the diagram began
/// ["o",TEXT]                        an output of the node of the last event
/// ["s",NODE,NAME,VALUE,NAME,VALUE..] what changed in a node's state; null removes a field
/// ["m",FROM,TO,TEXT]                a message leaves; a fifth field is the event that sent it, if not the last one
/// ["l",MESSAGE,WHY]                 it is lost: 0 by the network, 1 to a cut in flight, 2 receiver down, 3 damaged
/// ["h",NODE,"up"|"down"|"paused"|"resumed",".."]  a change in a node's status
/// ["f",ID,KIND,"..",[[NODE..]..]]   a fault begins: partition, cut, clog, link, slow, disk, clock; its groups
/// ["e",ID]                          it ends
/// ["d",".."]                        the timeline performs an action
/// ["c",CLIENT,NODE,".."]            a client sends a request
/// ["a",CLIENT,"ok"|"refused",".."]  the response; another request without one means the client gave up
/// ["v",PROPERTY,SENTENCE,HOW,[[EVENT,TIME,NODE,".."]..],DEMANDED]  a violated property with its evidence
/// ["end",VERDICT,DIGEST,EVENTS]     the run is over
/// ["w",TITLE,[[TIME,".."]..]]       on a page, a section of the report of a failure of external programs
/// ```
///
/// Nodes are numbered as in their names, from 1. Evidence uses the event numbers of the run; the first event of the
/// diagram has number `event` + 1.
public enum Diagram {
    /// One record of a diagram.
    public enum Record: Sendable {
        /// Virtual time passes.
        case passes(Interval)
        /// The header, with the known data of the run.
        case run(Header)
        /// The next entry of the string table.
        case text(String)
        /// A node processes an input other than a message.
        case input(NodeID, InputKind, text: Int)
        /// A node receives a message.
        case takes(NodeID, message: Int, DeliveryFlags)
        /// A node receives a message that was sent before the diagram began.
        case takesUnknown(NodeID, from: NodeID, text: Int)
        /// The node of the last event reports an output.
        case output(text: Int)
        /// Changes in a node's state.
        case state(NodeID, [Fact])
        /// A message leaves its node; `sentBy` is the event that sent it, if it had to wait for the disk.
        case leaves(from: NodeID, to: NodeID, text: Int, sentBy: Int?)
        /// A message is lost.
        case lost(message: Int, Loss)
        /// A change in a node's status, such as a crash.
        case host(NodeID, HostKind, String)
        case begins(Fault)
        /// A fault ends.
        case ends(fault: Int)
        /// The timeline performs an action.
        case deed(String)
        /// A client sends a request to a node.
        case asks(client: Int, NodeID, String)
        /// A client receives a response.
        case answer(client: Int, AnswerKind, String)
        case violation(BrokenProperty)
        /// The run is over.
        case end(verdict: String, digest: String, events: UInt64)
    }

    /// The first record of a diagram.
    public struct Header: Sendable {
        public var title: String
        /// The seed; `nil` for a trace, which does not contain it.
        public var seed: UInt64?
        /// The number of nodes.
        public var nodeCount: Int
        /// The virtual time of the first record.
        public var start: Instant
        /// The planned end of the run.
        public var end: Instant
        /// The number of earlier events.
        public var event: UInt64

        package init(title: String, seed: UInt64?, nodeCount: Int, start: Instant, end: Instant, event: UInt64) {
            (self.title, self.seed, self.nodeCount) = (title, seed, nodeCount)
            (self.start, self.end, self.event) = (start, end, event)
        }
    }

    /// The inputs of a node other than messages.
    public enum InputKind: Int, Sendable {
        /// A timer fired.
        case timer = 1
        case command
        case persisted
        case restarted
    }

    /// The anomalies of a delivered message.
    public struct DeliveryFlags: OptionSet, Sendable {
        /// The number in the text format.
        public let rawValue: Int
        public init(rawValue: Int) { self.rawValue = rawValue }
        /// The message is a duplicate.
        public static var again: DeliveryFlags { DeliveryFlags(rawValue: 1) }
        /// The message took more than four times the typical latency of its link.
        public static var late: DeliveryFlags { DeliveryFlags(rawValue: 2) }
        /// The message was corrupted in transit.
        public static var damaged: DeliveryFlags { DeliveryFlags(rawValue: 4) }
    }

    /// Why a message was lost.
    public enum Loss: Int, Sendable {
        /// Random loss, a cut at the time of sending, or a full queue.
        case network
        /// A cut at the time of arrival.
        case cut
        case down
        /// The receiver rejected it as corrupt.
        case damaged
    }

    /// The changes between running, paused and down.
    public enum HostKind: String, Sendable {
        case up
        case down
        case paused
        case resumed
    }

    /// The outcome of a client's request.
    public enum AnswerKind: String, Sendable {
        /// The request succeeded.
        case ok
        /// The request had no effect.
        case refused
    }

    /// A named field of a node's state.
    public struct Fact: Sendable {
        public var name: String
        public var value: Value

        package init(name: String, value: Value) { (self.name, self.value) = (name, value) }

        /// The value of a field.
        public enum Value: Equatable, Sendable {
            /// The field has no value.
            case none
            /// A count or an index.
            case number(UInt64)
            /// Any other value.
            case text(String)
        }
    }

    /// A fault with a duration.
    public struct Fault: Sendable {
        /// The fault's number in the diagram.
        public var id: Int
        public var kind: Kind
        /// A short description.
        public var text: String
        /// The affected nodes: the separated groups, senders and receivers, or one group.
        public var groups: [[NodeID]]

        /// A kind of fault.
        public enum Kind: String, CaseIterable, Sendable {
            /// Groups of nodes without connections between them.
            case partition
            /// Links that lose all messages, from the first group to the second.
            case cut
            /// Links that hold all messages back, from the first group to the second.
            case clog
            /// Links with changed conditions.
            case link
            case slow
            /// Disks that fail, stall or are slow.
            case disk
            /// Clocks with errors.
            case clock
            /// An enabled fault injection point.
            case code
            case byzantine

            public var word: String { rawValue }
        }
    }

    /// A violated property.
    public struct BrokenProperty: Sendable {
        /// The property with its evidence.
        public var violation: Violation
        /// Whether the scenario expects the property to hold.
        public var isDemanded: Bool
        /// The context of the failure, most relevant first.
        public var circumstances: [FailureContext]

        package init(violation: Violation, isDemanded: Bool, circumstances: [FailureContext] = []) {
            (self.violation, self.isDemanded, self.circumstances) = (violation, isDemanded, circumstances)
        }
    }
}
