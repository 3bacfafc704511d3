import MeshCore
import Scenarios

@_extern(wasm, module: "wasi_snapshot_preview1", name: "fd_read")
@_extern(c)
func fd_read(
    _ file: Int32, _ slices: UnsafeRawPointer, _ sliceCount: Int32, _ done: UnsafeMutableRawPointer
) -> Int32

/// Reads standard input to its end.
func readAll() -> [UInt8] {
    var all: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 65_536)
    while true {
        let count = unsafe buffer.withUnsafeMutableBytes { bytes in
            var slice = Slice(base: UInt32(UInt(bitPattern: bytes.baseAddress)), count: UInt32(bytes.count))
            var done: UInt32 = 0
            let status = unsafe fd_read(0, &slice, 1, &done)
            return status == 0 ? Int(done) : 0
        }
        if count == 0 { return all }
        all.append(contentsOf: buffer[..<count])
    }
}

/// The entry point that the host calls.
@_cdecl("_start")
public func start() {
    write(answer(to: readAll()), to: 1)
}

/// Runs a scenario for a range of seeds.
///
/// - Parameter input: A line `A..B` with the seeds, followed by the scenario's text.
/// - Returns: One line per seed, and per cell if the scenario uses `vary`: `seed N VERDICT DIGEST EVENTS`.
func answer(to input: [UInt8]) -> String {
    guard let newline = input.firstIndex(of: UInt8(ascii: "\n")), let seeds = range(input[..<newline]) else {
        return "the first line must be a range of seeds, such as 1..3\n"
    }
    guard let scenario = try? Scenario.parse(Array(input[(newline + 1)...])) else {
        return "the text is no scenario\n"
    }
    var lines = ""
    for cell in scenario.cells {
        for seed in seeds {
            var run = Run(cell.scenario, seed: seed)
            while !run.advance() {}
            let report = run.report
            // Like `mesh replay --json`, this counts the run among others, which may test what it did not.
            var sweep: Sweep = Sweep(cell.scenario)
            sweep.add(report)
            let verdict: Verdict = sweep.brokenCount > 0 ? .broken : sweep.heldCount > 0 ? .held : .unknown
            lines += "seed \(seed) \(verdict.text) \(report.digest) \(report.events)\n"
        }
    }
    return lines
}

/// Parses `A..B`.
private func range(_ text: ArraySlice<UInt8>) -> ClosedRange<UInt64>? {
    let parts = text.split(separator: UInt8(ascii: "."))
    guard parts.count == 2, let first = number(parts[0]), let last = number(parts[1]), first <= last else { return nil }
    return first...last
}

/// Parses a number of at most 18 digits.
private func number(_ text: ArraySlice<UInt8>) -> UInt64? {
    guard text.count <= 18, text.allSatisfy({ $0 >= 48 && $0 <= 57 }) else { return nil }
    return text.reduce(0 as UInt64) { $0 * 10 + UInt64($1 - 48) }
}
