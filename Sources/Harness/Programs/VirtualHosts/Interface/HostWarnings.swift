import Synchronization

/// Tells the user what programs do that is not simulated.
package enum HostWarnings {
    private static let given: Mutex<Set<String>> = Mutex([])

    /// Prints a ``HostEvent/leak(_:)`` to standard error, unless an earlier run has.
    package static func warnOnce(_ text: String) {
        printOnce("warning: \(text); this is not simulated, so runs may differ")
    }

    /// Ends the process as unknown, since no later run could be compared with an earlier one.
    package static func stop(atEdited path: String, by exit: (_ status: Int32) -> Never) -> Never {
        printOnce("mesh: unknown: \(path) was changed after Mesh had started, so it stops; start it again")
        exit(3)
    }

    package static func printOnce(_ text: String) {
        guard given.withLock({ $0.insert(text).inserted }) else { return }
        let line = Array("\(text)\n".utf8)
        system(.write, 2, line, line.count)
    }
}
