import Foundation
import VirtualHosts

/// Notices that a real file which runs have read was edited during a search, so that later ones would test another.
struct InputWatch {
    private let start: Int = Self.now
    /// The date of each file's last change; `nil` for one that only a run has had.
    private var dates: [String: Int?] = [:]

    private static var now: Int { Int(Date().timeIntervalSince1970 * 1e9) }

    /// Takes the inputs of a run that has ended, and returns a file that is no longer as it was at the start.
    mutating func edited(after inputs: [(path: String, isOld: Bool)]) -> String? {
        for (path, isOld) in inputs where dates[path] == nil {
            let date: Int? = HostConnection.changeDate(ofFile: path)
            if date == nil, isOld { return path }
            // The clock of a file server may be ahead.
            if let date, date > start, date <= Self.now { return path }
            dates[path] = .some(date)
        }
        return dates.filter { HostConnection.changeDate(ofFile: $0.key) != $0.value }.keys.min()
    }
}
