import CommandTestKit
import Foundation
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("A node whose files are damaged")
struct DamagedNodeTests {
    /// How often each file is damaged: once, or MESH_DAMAGES times.
    private static let rounds =
        ProcessInfo.processInfo.environment["MESH_DAMAGES"].flatMap { Int($0) } ?? 1
    private static let keyCount = 24

    @Test("A bit flip in the newest record of a cleanly stopped node is not mistaken for a torn write")
    func stopped() throws {
        let nodes = try NodeProcesses(["a"], options: ["--election-timeout", "300ms"])
        #expect(nodes.leads("a", within: .seconds(10)))
        #expect(try MeshCommand.run(["propose", "a", "put", "colour", "blue"], folder: nodes.folder).status == 0)
        #expect(nodes.stop("a") == 0)
        let newest = try #require(try Self.files(in: nodes.path("a") + "/log").last { $0.hasPrefix("log-") })
        let place = URL(fileURLWithPath: "\(nodes.path("a"))/log/\(newest)")
        var data = try Data(contentsOf: place)
        let last = try #require(data.lastIndex { $0 != 0 })
        data[last] ^= 1
        try data.write(to: place)
        let verdict = try MeshCommand.run(["wal", "verify", "a/log"], folder: nodes.folder)
        #expect(verdict.status == 1 && verdict.output.contains("was durable and cannot be read"), "\(verdict)")
        try nodes.start("a")
        for _ in 0..<400 where nodes.end(of: "a") == nil { usleep(50_000) }
        let refusal = nodes.end(of: "a")
        #expect(refusal?.status == 2 && refusal?.errors.contains("a/log: \(newest)") == true, "\(refusal as Any)")
        data[last] ^= 1
        try data.write(to: place)
        try nodes.start("a")
        #expect(nodes.leads("a", within: .seconds(10)))
    }

    @Test("A truncated or corrupted file is refused by name or repaired, and no acknowledged write is lost")
    func damage() throws {
        let nodes = try NodeProcesses(["a", "b", "c"], options: ["--election-timeout", "300ms"])
        try write(nodes)
        nodes.kill("c")
        let (folder, whole) = (nodes.path("c"), nodes.path("whole"))
        try? FileManager.default.removeItem(atPath: folder + "/control")
        try FileManager.default.moveItem(atPath: folder, toPath: whole)
        var outcomes: [String: Int] = [:]
        for (number, file) in try Self.files(in: whole).enumerated() {
            for round in 0..<Self.rounds {
                try FileManager.default.copyItem(atPath: whole, toPath: folder)
                let place = URL(fileURLWithPath: "\(folder)/\(file)")
                let damage = Damage(number + round, of: try Data(contentsOf: place))
                try damage.data.write(to: place)
                // A rewritten file keeps its permissions.
                if file == "key" {
                    try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: place.path)
                }
                let outcome = try live(nodes, "\(file), \(damage.text)", file)
                outcomes[outcome, default: 0] += 1
                nodes.kill("c")
                // Without its later starts, the next copy would be refused as a clone.
                if file != "log/node" {
                    try FileManager.default.removeItem(atPath: whole + "/log/node")
                    try FileManager.default.moveItem(atPath: folder + "/log/node", toPath: whole + "/log/node")
                }
                try FileManager.default.removeItem(atPath: folder)
            }
        }
        #expect(outcomes["refused", default: 0] > 0 && outcomes["ran", default: 0] > 0)
        print("damaged files of a node: \(outcomes.sorted { $0.key < $1.key }.map { "\($0.value) \($0.key)" })")
    }

    /// Starts the damaged node, repairs its log if the node refuses it, and returns the outcome.
    private func live(_ nodes: NodeProcesses, _ damage: String, _ file: String) throws -> String {
        try nodes.start("c")
        guard let refusal = try refusal(nodes, damage) else { return "ran" }
        #expect(refusal.status == 2, "\(damage): \(refusal)")
        // A truncated segment may be reported at the previous or the next segment.
        let name = file.hasPrefix("log/") ? "c/log: " : "c/\(file)"
        // Settings that can still be read may have an address in them where no node can listen.
        let isUnusable = file == "settings" && Self.unusable.contains { refusal.errors.contains($0) }
        #expect(refusal.errors.contains(name) || isUnusable, "\(damage): \(refusal.errors)")
        guard refusal.errors.contains("mesh wal repair c/log") else { return "refused" }
        let repair = try MeshCommand.run(["wal", "repair", "c/log"], folder: nodes.folder)
        guard repair.status == 0 else { return "refused" }
        nodes.kill("c")
        try nodes.start("c")
        let second = try self.refusal(nodes, damage + ", repaired")
        #expect(second == nil, "\(damage), repaired: \(second?.errors ?? "")")
        return "repaired"
    }

    /// The message for an address where no node can listen.
    private static let unusable = [
        "does not have this address", "unknown host", "is not an address", "another process uses this port",
        "permission denied",
    ]

    /// Waits until the node has refused to run, or has returned every acknowledged value.
    private func refusal(_ nodes: NodeProcesses, _ damage: String) throws -> (status: Int32, errors: String)? {
        let end = ContinuousClock.now + .seconds(30)
        while ContinuousClock.now < end {
            if let refusal = nodes.end(of: "c") { return refusal }
            if missing(nodes)?.isEmpty == true { return nil }
            usleep(20_000)
        }
        Issue.record("\(damage): the node neither ends nor answers; missing \(missing(nodes) ?? [])")
        return nil
    }

    /// The keys whose values are wrong at the node; `nil` while it does not answer.
    private func missing(_ nodes: NodeProcesses) -> [Int]? {
        guard var client = try? ControlClient(folder: nodes.path("c"), timeout: .seconds(5)) else { return nil }
        var missing: [Int] = []
        for number in 0..<Self.keyCount {
            guard let answer = try? client.request("GET", "/store/key\(number)"), answer.status != 503 else {
                return nil
            }
            if answer.body != Self.value(number) { missing.append(number) }
        }
        return missing
    }

    private static func value(_ number: Int) -> [UInt8] {
        [UInt8](repeating: UInt8(ascii: "a") + UInt8(number), count: 60_000)
    }

    /// Writes more than a segment of the log holds.
    private func write(_ nodes: NodeProcesses) throws {
        #expect(nodes.names.contains { nodes.leads($0, within: .seconds(10)) })
        var client = try ControlClient(folder: nodes.path("a"), timeout: .seconds(10))
        for number in 0..<Self.keyCount {
            let answer = try client.request("PUT", "/store/key\(number)", Self.value(number))
            try #require(answer.status == 200)
        }
    }

    private static func files(in folder: String) throws -> [String] {
        try FileManager.default.subpathsOfDirectory(atPath: folder).filter { path in
            let attributes = try FileManager.default.attributesOfItem(atPath: "\(folder)/\(path)")
            return attributes[.type] as? FileAttributeType == .typeRegular
        }.sorted()
    }
}

/// A file that was cut short, or in which a bit has flipped.
private struct Damage {
    let data: Data
    let text: String

    /// Chooses random damage to the bytes that are in use.
    init(_ number: Int, of whole: Data) {
        let used = max(1, (whole.lastIndex { $0 != 0 } ?? 0) + 1)
        let place = number % 5 == 1 ? 0 : Int.random(in: 0..<used)
        if number % 3 == 2 {
            data = whole.prefix(place)
            text = "cut at \(place) of \(used)"
        } else {
            var damaged = whole
            let bit = Int.random(in: 0..<8)
            if !damaged.isEmpty { damaged[place] ^= 1 << UInt8(bit) }
            data = damaged
            text = "bit \(bit) of byte \(place) of \(used) flipped"
        }
    }
}
