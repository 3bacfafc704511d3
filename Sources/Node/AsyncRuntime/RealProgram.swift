@_exported public import AsyncPrograms
import Dispatch
public import MeshCore
public import MeshRuntime

/// Runs a program in production: the same code as in simulation, with the system clock, TLS and an on-disk log.
///
/// ```swift
/// let program = RealProgram<Echo>()
/// try await program.run(over: transport, in: "log") { output in print(output) }
/// ```
///
/// Tasks run in parallel, as in any Swift application, and may use any library.
public final class RealProgram<Running: NodeProgram>: Sendable where Running.Message: WireCodable {
    private let node = MachineNode<RealProgramMachine<Running>>()

    public init() {}

    /// Delivers a client request to the program.
    public func command(_ command: Running.Command) { node.command(.request(command)) }

    /// The listening address, including the port that the system assigned; `nil` until the node is running.
    public var address: Address? { node.address }

    /// Stops the node.
    public func stop() { node.stop() }

    /// Runs until the program returns, the calling task is cancelled, or ``stop()`` is called.
    ///
    /// - Parameters:
    ///   - transport: The node's identity and its peers. Node ids are derived from the public keys.
    ///   - folder: The directory of the log. If `nil`, records are lost when the process exits.
    ///   - settings: The program's settings.
    ///   - output: Receives the program's outputs.
    /// - Throws: An error from the program, the disk or the listener.
    public func run(
        over transport: TCPTransport.Configuration, in folder: String? = nil,
        settings: Running.Settings = .blank, telling output: @escaping @Sendable (Running.Output) -> Void = { _ in }
    ) async throws {
        let id = transport.identity.publicKey.id
        let nodes = ([id] + transport.peers.map { $0.key.id }).sorted()
        let backend = RealBackend<Running>(node)
        let machine = RealProgramMachine(backend, id, of: nodes, settings)
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { (end: CheckedContinuation<Void, any Error>) in
                DispatchQueue(label: "mesh node").async { [node] in
                    let result = Result {
                        if let folder {
                            try node.run(machine, store: LogDriver(opening: folder), over: transport, onOutput: output)
                        } else {
                            try node.run(machine, store: VolatileRecordStore(), over: transport, onOutput: output)
                        }
                    }
                    backend.end()
                    end.resume(with: result)
                }
            }
        } onCancel: {
            node.stop()
        }
        if let error = backend.failure { throw error }
    }
}
