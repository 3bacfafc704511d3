/// A progress line that updates up to ten times per second, after the first second and only on a terminal.
package struct StatusLine: Sendable {
    private let start = ContinuousClock.now
    private var shown = ContinuousClock.now
    private var isShown = false

    package init() {}

    package var elapsed: Duration { ContinuousClock.now - start }

    /// Shows a string built from the elapsed time, unless the previous update is too recent.
    package mutating func show(_ text: (_ elapsed: Duration) -> String) {
        let now = ContinuousClock.now
        guard Terminal.showsProgress, now - start > .seconds(1), now - shown > .milliseconds(100) else { return }
        shown = now
        isShown = true
        Terminal.showStatus(text(now - start))
    }

    package mutating func clear() {
        if isShown { Terminal.clearStatus() }
        isShown = false
    }
}
