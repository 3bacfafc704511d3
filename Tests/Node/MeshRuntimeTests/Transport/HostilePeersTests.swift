import Foundation
import Testing

@Suite("Hostile peers")
struct HostilePeersTests {
    @Test("A node rejects each kind of hostile input for the right reason and keeps answering")
    func smallDose() throws {
        let process = Process()
        let output = Pipe()
        process.executableURL = .builtProgram("torture")
        process.arguments = ["peers", "--count", "1500"]
        process.standardOutput = output
        try process.run()
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        #expect(process.terminationStatus == 0, "\(text)")
        #expect(text.contains("bad inputs in"), "\(text)")
    }
}
