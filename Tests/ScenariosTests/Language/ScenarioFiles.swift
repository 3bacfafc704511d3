import Foundation
import BFTSimulation
import DHTSimulation
import OverlaySimulation
import VaultSimulation
import MeshCore
import Scenarios

/// The files of the folder `scenarios` and what else tests read from the repository.
enum ScenarioFiles {
    /// The root of the repository.
    static let root: URL = {
        var url = URL(fileURLWithPath: #filePath)
        for _ in 0..<4 { url.deleteLastPathComponent() }
        return url
    }()

    /// Every scenario file, relative to the folder, in the order of the names.
    static let names: [String] = {
        let folder = root.appendingPathComponent("scenarios")
        let found = FileManager.default.enumerator(atPath: folder.path)?.compactMap { $0 as? String } ?? []
        return found.filter { $0.hasSuffix(".mesh") }.sorted()
    }()

    /// The words that a file may use: those of the protocol that its folder is named after.
    static func vocabulary(of name: String) -> Scenario.Vocabulary {
        switch name.prefix(while: { $0 != "/" }) {
        case "journal": SimulatedChannelNode.vocabulary
        case "overlay": SimulatedOverlayNode.vocabulary
        case "dht": SimulatedDHT.vocabulary
        case "vault": SimulatedVaultNode.vocabulary
        case "bft": BFTSubject.vocabulary
        case _: MeshSubject.vocabulary
        }
    }

    /// The bytes of a scenario file.
    static func bytes(_ name: String) throws -> [UInt8] {
        [UInt8](try Data(contentsOf: root.appendingPathComponent("scenarios").appendingPathComponent(name)))
    }
}
