/// Limits a recurring job that reads whole tables to 1% of a core, and to 10% of the elapsed time.
final class WorkBudget {
    private var availableTime: Double = 0

    /// Whether the pause after the previous run is over.
    var isAvailable: Bool { Clocks.now >= availableTime }

    /// Runs the job, and starts a pause in proportion to its cost.
    func spend<Result>(_ job: () throws -> Result) rethrows -> Result {
        let (start, processorStart) = (Clocks.now, Clocks.processorTime)
        defer {
            let end = Clocks.now
            availableTime = end + max(99 * (Clocks.processorTime - processorStart), 9 * (end - start))
        }
        return try job()
    }
}
