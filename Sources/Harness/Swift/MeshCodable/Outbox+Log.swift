public import MeshCore

extension Outbox {
    /// Writes a line to the trace of a simulation, which adds the node and the virtual time.
    ///
    /// The line is not part of the run's digest. In production the text is not evaluated.
    public mutating func log(_ text: @autoclosure () -> String) {
        guard virtualTime != nil else { return }
        let line = Bytes(text())
        // A note without a name is a log line.
        if !line.isEmpty { fail("", line) }
    }
}
