import Dispatch
import FoundationEssentials
import Glibc
import MeshCore
import MeshRuntime
import Synchronization

/// The changed keys of a ``Board``, read in a thread of its own.
final class Inbox: Sendable {
    /// The news since the last look.
    struct Mail {
        /// The newest values by their keys; those of deleted keys are empty.
        var values: [String: String] = [:]
        /// Whether the connection to the node is new: every present value comes again.
        var isNew = false
        /// Why there is no connection.
        var failure: String?

        var isEmpty: Bool { values.isEmpty && !isNew && failure == nil }
    }

    /// A line of the node.
    private struct Change: Decodable {
        let key: String
        let value: String?
    }

    private let mail = Mutex(Mail())
    private let board: Board

    init(_ board: Board) {
        self.board = board
        DispatchQueue(label: "mesh.inbox").async { [self] in
            while true {
                do {
                    try follow()
                } catch {
                    mail.withLock { $0.failure = "\(error)" }
                }
                usleep(500_000)
            }
        }
    }

    private func follow() throws {
        var client = try ControlClient(folder: board.folder, patience: .seconds(1) * 31_536_000)
        mail.withLock { $0 = Mail(isNew: true) }
        try client.follow("\(board.path)?keys&follow") { line in
            guard let change = try? JSONDecoder().decode(Change.self, from: Data(line)) else { return true }
            mail.withLock { $0.values[change.key] = change.value ?? "" }
            return true
        }
    }

    func take() -> Mail {
        mail.withLock { mail in
            defer { mail = Mail() }
            return mail
        }
    }
}
