import SimulationCommands

/// Answers each request with its own content.
struct EchoWorkload: MaelstromWorkload {
    mutating func handle(_ request: MaelstromRequest, _ outbox: inout MaelstromOutbox) {
        guard request.kind == "echo" else { return outbox.rejectUnsupported(request) }
        guard let text = request.body["echo"] else { return outbox.reject(request, .malformedRequest, "no \"echo\"") }
        outbox.answer(request, ["echo": text])
    }
}
