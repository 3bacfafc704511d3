/// The parts that a thread serves in a loop: the node's machine, its channels, a service or a custom machine.
///
/// Each iteration takes all waiting inputs at once, so that they share one write and one sync (group commit).
protocol EventLoop: ~Copyable {
    /// Returns `false` once the loop must end.
    mutating func beginIteration() throws(FileError) -> Bool
    mutating func perform(_ phase: LoopPhase) throws(FileError)
    /// Waits for further input or the next deadline.
    mutating func wait()
}

extension EventLoop where Self: ~Copyable {
    mutating func iterate() throws(FileError) {
        while try beginIteration() {
            for phase in LoopPhase.order { try perform(phase) }
            wait()
        }
    }
}
