import Dispatch
import Glibc
import MeshControl
import MeshCore
import MeshRuntime
import SQLitePages

/// The entry `mesh/databases/NAME` in the cluster's replicated store, which has the number of a database.
struct NameRegistry: Sendable {
    private let folder: String
    private let path: String

    init(folder: String, name: String) {
        (self.folder, path) = (folder, ControlClient.path("store", Bytes("mesh/databases/\(name)")))
    }

    /// Returns the entry; with a number, after entering that unless there is one.
    func entry(entering number: UInt64?) throws -> UInt64? {
        var client: ControlClient = try ControlClient(folder: folder, timeout: .seconds(5))
        if let number, try client.request("PUT", path + "?absent", Array("\(number)".utf8)).status == 200 {
            return number
        }
        let answer = try client.request("GET", path)
        guard answer.status != 404 || number != nil else { return nil }
        guard answer.status == 200, let entry = UInt64(String(decoding: answer.body, as: UTF8.self)), entry != 0 else {
            throw PageFailure("the cluster's store has not answered; most of its voters must be running")
        }
        return entry
    }

    /// Enters a database of an earlier release, or of another cluster, as soon as the store is available.
    func enterInBackground(_ number: UInt64) {
        DispatchQueue(label: "mesh.registry").async {
            while (try? entry(entering: number)) == nil { sleep(5) }
        }
    }
}
