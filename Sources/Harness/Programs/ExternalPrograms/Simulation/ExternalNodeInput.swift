import MeshCore
import Scenarios

/// An input to a node that comes from neither a peer, a timer nor the disk.
enum ExternalNodeInput: Traceable, FieldListable {
    /// A request from a client of `workload kv`.
    case request(KeyValueStore.Request)
    /// An operation of `workload program`, for which the node generates the request.
    case operation(ExternalOperation)
    case call(ClientCall)
    /// A reply from a service to the program, or from another node to a client of this one.
    case reply(Bytes)
    /// The program wrote a line or terminated.
    case event(MaelstromProcess.Event)

    var description: String {
        switch self {
        case .request(let request): "\(request)"
        case .operation(let operation): "\(operation.name)"
        case .call(let call): "\(ExternalMessage(call.body))"
        case .reply(let line): "\(ExternalMessage(line))"
        case .event(.line(let line)): "writes \(ExternalMessage(line))"
        case .event(.end(let fault)): fault.text
        }
    }

    func list<Sink: FieldSink>(into sink: inout Sink) {
        switch self {
        // No tag, because most programs receive no other kind of command.
        case .request(let request): request.list(into: &sink)
        case .operation(let operation): sink.tag(1, operation.name, operation.id)
        case .call(let call): sink.tag(2, call.id, call.body)
        case .reply(let line): sink.tag(3, line)
        case .event(.line(let line)): sink.tag(4, line)
        case .event(.end(let fault)): sink.tag(5, Bytes(fault.kind.rawValue))
        }
    }
}

/// An operation of `workload program`.
struct ExternalOperation: Sendable {
    /// The word in the `mix`: an own operation, or a workload such as `broadcast`.
    var name: Bytes
    var key: Bytes
    var client: Int
    /// A number that is unique in the run, from which values are derived.
    var number: Int
    /// A number that is unique in the run, by which responses are matched.
    var id: UInt64
    var bits: UInt64
    /// The `model` and the `consistency` that the scenario states.
    var model: Bytes?
    var consistency: Bytes?

    init(_ operation: CustomOperation) {
        (name, key, bits) = (operation.name, operation.key, operation.bits)
        (model, consistency) = (operation.model, operation.consistency)
        client = operation.client
        id = operation.number
        number = LinKVTranslation.number(operation.value) ?? 0
    }
}

/// A request in Maelstrom's format, and the client that sent it.
struct ClientCall: Sendable {
    var workload: ExternalWorkload
    var client: Int
    var id: UInt64
    /// A JSON object with a `type`.
    var body: Bytes
    /// Whether it is a final read, made after the end of the run.
    var isFinal = false

    /// The body of a reply in the short form of `workload kv`.
    func reply(_ result: KeyValueStore.Result?) -> Bytes {
        if case .value(let value)? = result {
            return reply(
                value: Bytes(
                    (value.map { JSON.text(String(decoding: $0.slice, as: UTF8.self)) } ?? .null).encoded(.minimal)))
        }
        // Maelstrom's code 11 means that the operation had no effect.
        guard result == .done else { return "{\"code\":11,\"type\":\"error\"}" }
        return workload.isOwn ? "{\"type\":\"ok\"}" : "{}"
    }

    /// The body of a reply with a value; a workload of Maelstrom knows the type, which depends on the request.
    func reply(value: Bytes) -> Bytes {
        Bytes(Array((workload.isOwn ? "{\"type\":\"ok\",\"value\":" : "{\"value\":").utf8) + value.slice + "}".utf8)
    }

    /// Converts the call to the form that the checkers of `mesh test` take.
    func operation(at node: String, _ time: Instant, answeredBy answer: Bytes?) -> TestOperation {
        func object(_ text: Bytes) -> [String: Any] { CanonicalJSON.object(text.storage) ?? [:] }
        var operation = TestOperation(
            client: client, node: node, request: object(body), called: time, deadline: .distantFuture)
        operation.answer = answer.map { object($0) }
        operation.isFinal = isFinal
        return operation
    }
}
