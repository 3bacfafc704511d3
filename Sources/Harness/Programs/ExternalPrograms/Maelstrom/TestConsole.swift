/// The terminal and the result folder of a running test.
package protocol TestConsole: AnyObject {
    var isInterrupted: Bool { get }
    /// Shows lines of a log.
    func show(_ text: String)
    func showProgress(_ phase: String, requestCount: Int?)
    /// Creates a file of the results; `nil` if they are not saved.
    func open(_ name: String) throws -> (any TestFile)?
    /// Creates the file for a node's standard error; `nil` if the results are not saved.
    func openLog(of node: String) throws -> (any TestFile)?
}

/// A file that is written in large blocks while a test runs.
package protocol TestFile: AnyObject {
    func append(_ bytes: [UInt8])
    func flush()
}
