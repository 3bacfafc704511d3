import Foundation
import VirtualHosts

/// Notices that a real file which runs have read was edited during a search, so that later ones would test another.
struct InputWatch {
    private let start: Int = Self.now
    /// A fingerprint of each file's identity and dates; `nil` for one that only a run has had.
    private var stamps: [String: String?] = [:]

    /// Whether each name that runs have looked up did really exist, after the first of them.
    private var names: [String: Bool] = [:]

    private static var now: Int { Int(Date().timeIntervalSince1970 * 1e9) }

    /// Takes a run that has ended, and returns a file that is no longer as it was at the start.
    mutating func edited(after run: RunResult) -> String? {
        for path in run.lookups where names[path] == nil {
            names[path] = HostConnection.changeDate(ofFile: path) != nil
        }
        // Other programs make and remove many files, which matters only if it may explain a failure.
        let moved: [String] =
            run.status == 0
            ? []
            : run.lookups.filter { path in
                names[path].map { $0 != (HostConnection.changeDate(ofFile: path) != nil) } == true
            }
        return moved.min() ?? edited(among: run.inputs)
    }

    mutating func edited(among inputs: [(path: String, isOld: Bool)]) -> String? {
        for (path, isOld) in inputs where stamps[path] == nil {
            let date: Int? = HostConnection.changeDate(ofFile: path)
            if date == nil, isOld { return path }
            // The clock of a file server may be ahead.
            if let date, date > start, date <= Self.now { return path }
            stamps[path] = .some(HostConnection.stamp(ofFile: path))
        }
        return stamps.filter { HostConnection.stamp(ofFile: $0.key) != $0.value }.keys.min()
    }
}
