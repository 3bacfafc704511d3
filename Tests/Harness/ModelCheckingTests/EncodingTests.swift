import Foundation
import MeshCore
import ModelChecking
import Scenarios
import Testing

/// A value that a ``Holder`` keeps, and that every message changes.
protocol HeldValue: Sendable {
    init()
    mutating func receive(from node: NodeID)
}

/// Every node sends one message to n1, which passes the sender to its value.
struct Holder<Value: HeldValue>: StateMachine, Subject {
    struct Message: NetworkMessage, FieldListable {
        func list<Sink: FieldSink>(into sink: inout Sink) {}
    }

    static var name: StaticString { "holder" }

    var value = Value()

    static func makeMachine(_ plan: NodePlan<NoSettings>) -> Holder { Holder() }

    mutating func step(_ input: consuming Input<Holder>, at now: Instant, into outbox: inout Effects) {
        switch input {
        case .restarted: outbox.send(Message(), to: NodeID(1))
        case .receive(_, from: let node): value.receive(from: node)
        case .timer, .command, .persisted: break
        }
    }

    static func scenario(nodes: Int) -> String {
        "scenario \"Holder\"\nformat 2\ncluster\n nodes \(nodes)\n run holder"
    }
}

struct NumberedSender: HeldValue {
    var number: UInt64 = 0

    mutating func receive(from node: NodeID) { number = node.rawValue }
}

/// A type with two values that a search must tell apart, or two representations of one value that it should merge.
private protocol Pair: Sendable {
    static var pair: (Self, Self) { get }
}

/// Holds one of a pair depending on the last sender.
private struct Last<Value: Pair>: HeldValue {
    var value: Value?

    mutating func receive(from node: NodeID) { value = node == NodeID(1) ? Value.pair.0 : Value.pair.1 }
}

@Suite("States are compared by all their fields")
struct EncodingTests {
    /// Two messages give four sets of delivered ones; the full set has two states if the pair differs.
    private func differs<Value: Pair>(_: Value.Type) throws -> Bool {
        let result = try Holder<Last<Value>>.search(Holder<Last<Value>>.scenario(nodes: 2)) { $0.isReducing = false }
        #expect([4, 5].contains(result.statistics.states))
        return result.statistics.states == 5
    }

    private struct Hidden: Pair, CustomReflectable, Equatable {
        private var isOn: Bool
        var customMirror: Mirror { Mirror(self, children: []) }
        static func == (_: Hidden, _: Hidden) -> Bool { true }
        static var pair: (Hidden, Hidden) { (Hidden(isOn: true), Hidden(isOn: false)) }
    }

    private enum Plain: Pair, CustomStringConvertible {
        case one, other, third(Int)
        var description: String { "" }
        static var pair: (Plain, Plain) { (.one, .other) }
    }

    private indirect enum Tree: Pair {
        case empty(Void)
        case leaf(Double?)
        case node(Tree, label: (UInt8, String), Tree)
        static var pair: (Tree, Tree) {
            (.node(.empty(()), label: (1, "a"), .leaf(0.5)), .node(.empty(()), label: (1, "a"), .leaf(0.25)))
        }
    }

    /// Its tag is stored in the spare bits of its payloads.
    private enum Packed: Pair {
        case flags([Int], Bool), text(label: String), unit(Void), plain(Plain)
        static var pair: (Packed, Packed) { (.flags([1], true), .flags([1], false)) }
    }

    private enum Generic<Value: Pair>: Pair {
        case number(Int8), value(inner: Value), none
        static var pair: (Self, Self) { (.value(inner: Value.pair.0), .value(inner: Value.pair.1)) }
    }

    private enum Existential: Pair {
        case value(any Sendable), none
        static var pair: (Self, Self) { (.value(Int(1)), .value(UInt(1))) }
    }

    private struct Boundaries: Pair {
        var lists: [[UInt8]]
        static var pair: (Self, Self) { (Self(lists: [[1], []]), Self(lists: [[], [1]])) }
    }

    private struct Nested: Pair {
        var value: Bool??
        static var pair: (Self, Self) { (Self(value: .some(nil)), Self(value: nil)) }
    }

    private struct Maps: Pair {
        var map: [String: SortedMap<Int, Data>]
        static var pair: (Self, Self) { (Self(map: ["a": [1: Data([1])]]), Self(map: ["a": [1: Data([2])]])) }
    }

    private struct Representations: Pair {
        var (set, bytes, text): (Set<Int>, Bytes, String)
        static var pair: (Self, Self) {
            let long = String(repeating: "x", count: 40)
            return (
                Self(set: Set(0..<50), bytes: "bc", text: long),
                Self(set: Set(0..<900).filter { $0 < 50 }, bytes: Bytes("abcd").part(1..<3), text: long + "")
            )
        }
    }

    @Test("Values that differ anywhere are different states, whatever their conformances say")
    func differences() throws {
        #expect(try differs(Hidden.self))
        #expect(try differs(Plain.self))
        #expect(try differs(Tree.self))
        #expect(try differs(Boundaries.self))
        #expect(try differs(Nested.self))
        #expect(try differs(Maps.self))
    }

    @Test("The payloads of enumerations are compared, however they are stored")
    func payloads() throws {
        #expect(try differs(Packed.self))
        #expect(try differs(Generic<Generic<Packed>>.self))
        #expect(try differs(Generic<Tree>.self))
        #expect(try !differs(Generic<Representations>.self))
    }

    @Test("Equal contents are one state, however they are stored")
    func representations() throws { #expect(try !differs(Representations.self)) }

    private final class Box: Sendable {}

    private enum Reference: Pair {
        case box([Box])
        static var pair: (Self, Self) { (.box([]), .box([Box()])) }
    }

    private struct Function: Pair {
        var action: @Sendable () -> Void
        static var pair: (Self, Self) { (Self(action: {}), Self(action: {})) }
    }

    @Test("A class, a closure or an existential in a state is refused by the name of its field")
    func opaqueFields() {
        let text = Holder<NumberedSender>.scenario(nodes: 2)
        #expect(Holder<Last<Reference>>.refusal(text).contains("node.machine.value.value holds a value of type Box"))
        #expect(Holder<Last<Existential>>.refusal(text).contains("node.machine.value.value holds a value of type Any"))
        #expect(Holder<Last<Function>>.refusal(text).contains("node.machine.value.value.action holds"))
    }
}
