import Foundation
import MeshCore
import MeshRuntime
import SimulationCommands

/// The child side of `mesh replay --real`: a node with real connections and a real disk.
///
/// It reads its configuration from a file and commands from standard input, and stops at the end of that input. To
/// standard output it writes its listening port, then its timer count. It records all its inputs.
///
/// The state machine uses the scenario's ids, which count from 1, while the transport uses key-derived ids.
enum ChildNode {
    /// The configuration of a node.
    struct LaunchConfiguration: WireCodable {
        var configuration: MeshNode.Configuration
        /// Each node's key and the address at which this node reaches it, in id order.
        var contacts: [Bytes]

        init(_ configuration: MeshNode.Configuration, contacts: [Contact]) {
            self.configuration = configuration
            self.contacts = contacts.map { Bytes($0.description) }
        }

        func encode(into writer: inout WireWriter) {
            configuration.encode(into: &writer)
            writer.number(contacts.count)
            for contact in contacts { writer.bytes(contact) }
        }

        init(from reader: inout WireReader) throws(WireError) {
            configuration = try MeshNode.Configuration(from: &reader)
            contacts = []
            for _ in 0..<(try reader.count(limit: 1_000)) { contacts.append(try reader.bytes(limit: 1_000)) }
        }
    }

    static func launchPath(_ folder: String) -> String { folder + "/order" }
    static func keyPath(_ folder: String) -> String { folder + "/key.pem" }
    static func logPath(_ folder: String) -> String { folder + "/log" }
    static func recordingPath(_ folder: String) -> String { folder + "/node" + Recordings.suffix }

    /// Runs the node until standard input ends, and writes the number of its timers once a second.
    static func run(in folder: String) async throws {
        ParentProcess.exitWithParent()
        signal(SIGPIPE, SIG_IGN)
        let launch = try Frame.decode(Files.bytes(launchPath(folder)), as: LaunchConfiguration.self)
        let contacts = try launch.contacts.map { try Contact($0.description) }
        let transport = try transport(folder, contacts)
        var configuration = Mesh.Configuration(id: launch.configuration.id, peers: [], folder: logPath(folder))
        configuration.node = launch.configuration
        // Every start reads the preallocated space, and these nodes restart often.
        configuration.storage.segmentBytes = 1 << 20
        configuration.recording = recordingPath(folder)
        configuration.recordingByteLimit = 4 << 30
        let mesh = Mesh(configuration) { () throws(MeshError) in
            do throws(TransportError) {
                let links = try TCPTransport(transport)
                Terminal.print("\(links.address?.port ?? 0)")
                return NumberedTransport(links, contacts.map(\.key.id))
            } catch {
                throw .transport(error)
            }
        }
        try await mesh.start()
        Thread.detachNewThread {
            var input: [UInt8] = []
            while Sockets.read(STDIN_FILENO, into: &input) == .open {
                for command in commands(in: &input) { mesh.post(.command(command)) }
            }
            mesh.post(.stop(leavesGroup: false))
        }
        Task {
            while let count = try? await mesh.inspect({ $0.timerCount }) {
                Terminal.print("\(count)")
                try? await Task.sleep(for: .seconds(1))
            }
        }
        if let error = await mesh.waitUntilStopped() { throw error }
    }

    private static func transport(_ folder: String, _ contacts: [Contact]) throws -> TCPTransport.Configuration {
        let identity = try Identity.load(from: keyPath(folder))
        var configuration = TCPTransport.Configuration(
            identity: identity, listen: Address(host: "127.0.0.1", port: 0),
            peers: contacts.filter { $0.key != identity.publicKey })
        // Members that introduce each other would bypass the link proxies.
        configuration.isOpen = false
        configuration.usesDatagrams = false
        configuration.limits.lastRetry = .milliseconds(200)
        return configuration
    }

    private static func commands(in input: inout [UInt8]) -> [MeshNode.Command] {
        var commands: [MeshNode.Command] = []
        while input.count >= 4 {
            let length = input[..<4].reversed().reduce(0) { $0 << 8 | Int($1) }
            guard input.count >= 4 + length else { break }
            if let command = try? Frame.decode(Array(input[4..<4 + length]), as: MeshNode.Command.self) {
                commands.append(command)
            }
            input.removeFirst(4 + length)
        }
        return commands
    }

    /// Encodes a command for a node's standard input.
    static func bytes(of command: MeshNode.Command) -> [UInt8] {
        let frame = Frame.encode(command)
        return (0..<4).map { UInt8(truncatingIfNeeded: frame.count >> ($0 * 8)) } + frame
    }
}
