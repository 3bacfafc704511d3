import Foundation
import MeshCore
import MeshTables
import Testing

/// A file that is set back together with the files beside it, as by the snapshot of a disk.
@Suite struct DiskRollbackTests {
    /// What happens between the rollback and the first exchange.
    enum Sequel: CaseIterable { case nothing, write, capturedWrite, twoCapturedWrites }

    private func copyFiles(of source: String, to target: String, in computers: Computers) throws {
        computers.close("a")
        for suffix in [""] + Replica.sidecars {
            try Replica.copy(computers.path(source) + suffix, to: computers.path(target) + suffix)
        }
        usleep(3_000)
    }

    /// Whether the bookkeeping is deferred, and whether the peer has only a snapshot to send.
    private static let settings: [(Bool, Bool)] = [(false, false), (true, false), (false, true), (true, true)]

    @Test(arguments: Sequel.allCases, settings)
    func `No increment is lost or repeated`(sequel: Sequel, setting: (defers: Bool, isCompacted: Bool)) throws {
        let computers = try Computers(
            "CREATE TABLE t (id TEXT PRIMARY KEY NOT NULL, n INT)", [SharedTable("t", counters: ["n"])])
        func increment(by amount: Int) throws {
            try computers["a"].pace.defersBookkeeping = setting.defers
            try computers.commit("a", "UPDATE t SET n = n + \(amount)")
        }
        try computers.commit("a", "INSERT INTO t VALUES ('k', 0)")
        try increment(by: 1)
        try computers.sync()
        try copyFiles(of: "a", to: "disk", in: computers)
        try increment(by: 10)
        try computers.run("b", "UPDATE t SET n = n + 100")
        try computers.expect("SELECT n FROM t", "111")
        if setting.isCompacted { try computers.compact() }
        // Mesh notices a rollback by the second in which the sidecar has last changed.
        usleep(1_020_000)
        try copyFiles(of: "disk", to: "a", in: computers)
        #expect(computers.text("a", "SELECT n FROM t") == "1")
        switch sequel {
        case .nothing: break
        case .write: try computers.run("a", "UPDATE t SET n = n + 1000")
        case .capturedWrite: try increment(by: 1_000)
        case .twoCapturedWrites: for _ in 0..<2 { try increment(by: 500) }
        }
        try computers["a"].pace.defersBookkeeping = setting.defers
        let sum = sequel == .nothing ? 111 : 1_111
        try computers.expect("SELECT n FROM t", "\(sum)")
        try increment(by: 10_000)
        try computers.expect("SELECT n FROM t", "\(sum + 10_000)")
    }
}
