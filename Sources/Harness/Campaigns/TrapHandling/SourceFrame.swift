import CPresentRun
import Synchronization

/// A function and a place in it, from the debug information of the executable.
struct SourceFrame {
    private let function: Substring
    private let path: Substring
    private let line: Int

    /// The frames of each address, innermost first; inlining gives an address several.
    private static let cache = Mutex<[UInt: [SourceFrame]]>([:])

    /// The folders of the code that the code under test calls or is called by.
    private static let libraryFolders: [String] = [
        "/stdlib/", "/Sources/MeshCore/", "/Sources/Simulator/", "/Sources/Scenarios/", "/Harness/Campaigns/",
        "/MeshCodable/", "/ProtocolKit/", "/AsyncPrograms/", "/AsyncSimulation/",
    ]

    /// The message of a check, which the compiler records as the name of an inlined function.
    var failure: String? {
        let prefix = "Swift runtime failure: "
        return function.hasPrefix(prefix) ? String(function.dropFirst(prefix.count)) : nil
    }

    /// The first place in the code under test, such as `Log.swift:12`; `nil` without debug information.
    static func ownLine(at addresses: [UInt]) -> String? {
        let frame = all(at: addresses).first { frame in
            frame.line > 0 && frame.path.hasSuffix(".swift") && !libraryFolders.contains { frame.path.contains($0) }
        }
        return frame.map { "\($0.path.split(separator: "/").last ?? ""):\($0.line)" }
    }

    /// The frames of these addresses; none if no symbolizer is installed.
    static func all(at addresses: [UInt]) -> [SourceFrame] {
        cache.withLock { cache in
            let new = Array(Set(addresses.filter { cache[$0] == nil }))
            for address in new { cache[address] = [] }
            if !new.isEmpty, let text = unsafe symbolize(new, Int32(new.count)) {
                cache.merge(parse(unsafe String(cString: text))) { $1 }
                unsafe text.deallocate()
            }
            return addresses.flatMap { cache[$0] ?? [] }
        }
    }

    /// Reads a line for each address, which is followed by two for each frame: the function and `PATH:LINE`.
    private static func parse(_ text: String) -> [UInt: [SourceFrame]] {
        var frames: [UInt: [SourceFrame]] = [:]
        var address: UInt = 0
        var function: Substring?
        for line in text.split(whereSeparator: \.isNewline) {
            if let name = function.take() {
                let place = line.prefixMatch(of: /(.*?):([0-9]+)/)
                let frame = SourceFrame(function: name, path: place?.1 ?? "", line: place.flatMap { Int($0.2) } ?? 0)
                frames[address, default: []].append(frame)
            } else if line.hasPrefix("0x"), let next = UInt(line.dropFirst(2), radix: 16) {
                address = next
            } else {
                function = line
            }
        }
        return frames
    }
}
