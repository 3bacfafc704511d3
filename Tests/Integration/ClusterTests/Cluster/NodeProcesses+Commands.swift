import CommandTestKit
import Foundation
import MeshControl
import MeshCore
import MeshRuntime

extension NodeProcesses {
    /// Runs `mesh` in the folder of the nodes.
    @discardableResult
    func mesh(_ words: String...) throws -> MeshCommand.Result { try MeshCommand.run(words, folder: folder) }

    /// The public key of a node.
    func publicKey(of name: String) throws -> PublicKey { try Identity.load(from: path(name) + "/key").publicKey }

    /// The answer to `GET` on a node's socket; `nil` if it does not answer with JSON.
    func json(_ route: String, of name: String) -> JSON? {
        guard var client = try? ControlClient(folder: path(name), timeout: .seconds(5)) else { return nil }
        return try? JSON(parsing: client.request("GET", route).body)
    }

    /// What a node has written to standard error since its last start.
    func log(of name: String) -> String { (try? String(contentsOfFile: path(name) + ".errors", encoding: .utf8)) ?? "" }

    /// Polls a condition for up to a minute.
    func eventually(_ isTrue: () throws -> Bool) rethrows -> Bool {
        let end = ContinuousClock.now + .seconds(60)
        while try !isTrue() {
            guard ContinuousClock.now < end else { return false }
            usleep(100_000)
        }
        return true
    }

    /// Waits until a node knows this many voters.
    func hasVoters(_ count: Int, at name: String) -> Bool {
        eventually { json("/status", of: name)?["voters"]?.array?.count == count }
    }

    /// Creates and starts a node with a member's token.
    func join(_ name: String, through member: String) throws -> MeshCommand.Result {
        let token = try mesh("token", member).output.split { $0.isWhitespace }.map(String.init)
        let result = try MeshCommand.run(["join", name] + token, folder: folder)
        if result.status == 0 { try start(name) }
        return result
    }
}
