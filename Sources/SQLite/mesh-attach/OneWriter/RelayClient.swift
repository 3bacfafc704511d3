import Dispatch
import Glibc
import MeshControl
import MeshCore
import MeshRuntime
import Synchronization

/// Exchanges messages with the other attachments of a database, through the node's `AttachmentRelay`.
final class RelayClient: Sendable {
    typealias Delivery = (content: [UInt8], sender: NodeID)

    /// The length and the sender that precede each message.
    private static let headSize: Int = 12
    /// How many messages wait for the loop; as in the node.
    private static let queueLimit: Int = 256

    private let folder: String
    private let path: String
    private let inbox: Mutex<(messages: [Delivery], failure: String?)> = Mutex(([], nil))
    private let ownAddress: Mutex<String> = Mutex("")
    private let arrival: DispatchSemaphore = DispatchSemaphore(value: 0)
    private let sender: Mutex<ControlClient?> = Mutex(nil)

    init(folder: String, name: String) {
        self.folder = folder
        path = "/attachments/\(ControlClient.encoded(Bytes(name)))"
        DispatchQueue(label: "mesh.relay").async { [self] in
            while true {
                do { try follow() } catch { inbox.withLock { $0.failure = "\(error)" } }
                usleep(250_000)
            }
        }
    }

    /// Why the node cannot be reached.
    var failure: String? { inbox.withLock { $0.failure } }

    /// The address of the node; empty until it is known.
    var address: String { ownAddress.withLock { $0 } }

    private func follow() throws {
        var client: ControlClient = try ControlClient(folder: folder)
        let status: JSON = try JSON(parsing: client.request("GET", "/status").body)
        let own: JSON? = status["members"]?.array?.first { $0["id"]?.string == status["id"]?.string }
        ownAddress.withLock { $0 = own?["address"]?.string ?? "" }
        var input: [UInt8] = []
        try client.download(path + "?follow") { bytes in
            input += bytes
            while input.count >= Self.headSize {
                var head: WireReader = WireReader(Array(input[..<Self.headSize]))
                let end: Int = Self.headSize + Int(try head.fixed32())
                guard input.count >= end else { return }
                let message: Delivery = (Array(input[Self.headSize..<end]), NodeID(try head.fixed64()))
                input = Array(input[end...])
                let isFirst: Bool = inbox.withLock { inbox in
                    if inbox.messages.count < Self.queueLimit { inbox.messages.append(message) }
                    // A node that runs delivers this attachment's own statuses too.
                    inbox.failure = nil
                    return inbox.messages.count == 1
                }
                if isFirst { arrival.signal() }
            }
        }
    }

    /// Returns the messages that have arrived, after waiting for one for at most some milliseconds.
    func receive(waiting milliseconds: Int) -> [Delivery] {
        _ = arrival.wait(timeout: .now() + .milliseconds(milliseconds))
        return inbox.withLock { exchange(&$0.messages, with: []) }
    }

    /// Drops the messages if the node is not running.
    func send(_ messages: [(content: [UInt8], node: NodeID?)]) {
        sender.withLock { client in
            do {
                for (content, node) in messages {
                    if client == nil { client = try ControlClient(folder: folder, timeout: .seconds(5)) }
                    _ = try client?.request("POST", path + (node.map { "?to=\($0)" } ?? ""), content)
                }
            } catch {
                client = nil
            }
        }
    }
}
