import ExternalPrograms

/// Connects a running test with the terminal and its result folder.
final class TerminalConsole: TestConsole {
    private let folder: ResultFolder?
    private let stop: StopFlag
    private var status: StatusLine = StatusLine()

    init(folder: ResultFolder?, stop: StopFlag) { (self.folder, self.stop) = (folder, stop) }

    var isInterrupted: Bool { stop.isRaised }

    func show(_ text: String) { Terminal.error(text) }

    func showProgress(_ phase: String, requestCount: Int?) {
        let count = requestCount.map { ", " + Units.counted($0, "request", "requests") } ?? ""
        status.show { "\(phase): \(Units.wall($0))\(count)" }
    }

    func clearProgress() { status.clear() }

    func open(_ name: String) throws -> (any TestFile)? { try folder?.open(name) }

    func openLog(of node: String) throws -> (any TestFile)? { try folder?.openLog(of: node) }
}
