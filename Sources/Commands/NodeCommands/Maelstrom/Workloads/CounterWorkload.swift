import MeshCore
import SimulationCommands

/// A counter CRDT: every node stores its own sum under its own key, and the value is the total.
///
/// Each key has a single writer, so last-writer-wins loses no increment.
struct CounterWorkload: MaelstromWorkload {
    private let key: Bytes
    private let allowsDecrement: Bool
    private var localSum = 0
    private var sums: [Bytes: Int] = [:]
    /// The requests waiting for the node's sum to be stored, oldest first.
    private var waiting: [MaelstromRequest] = []

    init(_ node: NodeID, allowsDecrement: Bool) {
        self.key = Bytes("\(node)")
        self.allowsDecrement = allowsDecrement
    }

    func configure(_ configuration: inout MeshNode.Configuration, _ options: MaelstromOptions) {
        configuration.gossip = Gossip.Settings()
    }

    mutating func start(_ outbox: inout MaelstromOutbox) { outbox.command(.gossip(.subscribe("*"))) }

    mutating func handle(_ request: MaelstromRequest, _ outbox: inout MaelstromOutbox) {
        switch request.kind {
        case "add":
            guard let delta = request.body["delta"] as? Int, allowsDecrement || delta >= 0 else {
                let what = allowsDecrement ? "a whole number" : "a whole number that is not negative"
                return outbox.reject(request, .malformedRequest, "\"delta\" must be \(what)")
            }
            let (sum, isTooLarge) = localSum.addingReportingOverflow(delta)
            guard !isTooLarge else { return outbox.reject(request, .malformedRequest, "the sum is too large") }
            localSum = sum
            waiting.append(request)
            outbox.command(.gossip(.set(key: key, value: Bytes("\(localSum)"))))
        case "read": outbox.answer(request, ["value": sums.values.reduce(0, &+)])
        case _: outbox.rejectUnsupported(request)
        }
    }

    mutating func handle(_ output: MeshNode.Output, _ outbox: inout MaelstromOutbox) {
        guard case .gossip(let output) = output else { return }
        switch output {
        case .changed(let key, let value?, _): sums[key] = Int(String(decoding: value.storage, as: UTF8.self))
        // Each write is acknowledged once, in order.
        case .stored: if !waiting.isEmpty { outbox.answer(waiting.removeFirst()) }
        case .changed(_, nil, _), .rejected, .ignored: break
        }
    }
}
