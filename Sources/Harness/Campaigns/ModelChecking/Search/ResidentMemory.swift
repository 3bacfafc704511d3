import Foundation

/// The physical memory of this process.
enum ResidentMemory {
    /// The current size on Linux, and the peak size elsewhere.
    static var bytes: Int {
        #if os(Linux)
        let text = (try? String(contentsOfFile: "/proc/self/statm", encoding: .ascii)) ?? ""
        if let pages = text.split(separator: " ").dropFirst().first.flatMap({ Int($0) }) {
            return pages * Int(getpagesize())
        }
        let unit = 1_024
        #else
        let unit = 1
        #endif
        var usage = rusage()
        // The type of `RUSAGE_SELF`, which is 0, differs between platforms.
        unsafe getrusage(0, &usage)
        return usage.ru_maxrss * unit
    }
}
