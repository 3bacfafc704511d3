import Synchronization

/// Tells the user what programs do that is not simulated.
package enum HostWarnings {
    private static let given: Mutex<Set<String>> = Mutex([])

    /// Prints a ``HostEvent/leak(_:)`` to standard error, unless an earlier run has.
    package static func warnOnce(_ text: String) {
        printOnce("warning: \(text); this is not simulated, so runs may differ")
    }

    package static func printOnce(_ text: String) {
        guard given.withLock({ $0.insert(text).inserted }) else { return }
        let line = Array("\(text)\n".utf8)
        system(.write, 2, line, line.count)
    }
}
