import Foundation
import MeshCore
import ProcessSimulation
import VirtualHosts

/// Describes the threads of a run that is over, with their stacks; the host cannot go on afterwards.
///
/// The runtimes of Java, Go and Python print their own. For other programs, gdb reads them.
struct ThreadStacks {
    /// Enough to get from the C library to the program's own code.
    private static let frameLimit: Int = 16
    /// How long a runtime gets to print, in nanoseconds; Java first waits for a safepoint.
    private static let dumpTime: Int = 500_000_000

    private let host: HostConnection
    private let start: HostRequest

    init(of run: RunningCommand) { (host, start) = (run.host, run.request) }

    func describeAll() -> [String] {
        var threads: [ThreadReport] = []
        for case .threads(.described(let thread)) in host.exchange(request([.describeThreads])).events {
            threads.append(thread)
        }
        let places: [String] = threads.map(place)
        let (dump, dumped) = runtimeDump(of: 0)
        let stacks: [Int: [String]] = debuggerStacks(of: threads.filter { !dumped.contains($0.processID) })
        let hasIDs: Bool = dumped.count == 1 && dump.contains { $0.contains(" nid=") }
        var lines: [String] = []
        for (thread, place) in zip(threads, places) {
            let isDumped: Bool = dumped.contains(thread.processID)
            // A runtime's own threads are not in what is shown of its dump.
            if isDumped, hasIDs, Self.stack(of: thread, in: dump).isEmpty { continue }
            let frames: [String] = stacks[thread.id] ?? (isDumped ? [] : [place])
            lines += ["  \(thread.title) \(thread.activity)"] + frames.map { "      \($0)" }
        }
        if stacks.isEmpty, dumped.isEmpty { lines.append("  for whole stacks, install gdb") }
        return lines + (dump.isEmpty ? [] : ["  the runtime says:"] + dump.map { "    \($0)" })
    }

    /// Returns the stack of one thread, innermost first.
    func describe(_ thread: ThreadReport) -> [String] {
        let place: String = place(of: thread)
        let (dump, dumped) = runtimeDump(of: thread.id)
        guard dumped.isEmpty else { return [place] + Self.stack(of: thread, in: dump) }
        return debuggerStacks(of: [thread])[thread.id] ?? [place]
    }

    private func place(of thread: ThreadReport) -> String {
        SourceLines.describe(offset: thread.offset, in: thread.file.isEmpty ? "" : host.root + thread.file)
    }

    private func request(_ actions: [HostAction], at time: Int = 0) -> HostRequest {
        var request: HostRequest = HostRequest(time: time, actions: actions)
        request.conditions.epoch = start.conditions.epoch
        return request
    }

    private func runtimeDump(of id: Int) -> (lines: [String], processes: Set<Int>) {
        var (text, processes): ([UInt8], Set<Int>) = ([], [])
        // A debugger needs the other processes as they are, so no time passes unless a runtime was asked.
        var next: HostRequest? = request([.dumpStacks(id)])
        while let current = next {
            let response: HostResponse = host.exchange(current)
            for event in response.events {
                if case .output(_, let stream, let bytes) = event, stream != .assertions { text += bytes }
                if case .threads(.dumps(let process)) = event { processes.insert(process) }
            }
            let time: Int? = response.wakeTime.flatMap { $0 < start.time + Self.dumpTime ? $0 : nil }
            next = processes.isEmpty ? nil : time.map { request([], at: $0) }
        }
        let parts: [String] = String(decoding: text, as: UTF8.self).components(separatedBy: "\n\n")
        // Java also lists its heap, and the threads that run none of its code.
        let isJava: Bool = parts.contains { $0.contains("Full thread dump") }
        let shown: [String] = parts.filter { !isJava || $0.contains("\tat ") || $0.contains("held by") }
        return (shown.flatMap { $0.split(separator: "\n") }.map(String.init), processes)
    }

    /// Finds a thread in what Java, Python or Go has printed; the first goroutine is the one that was running.
    private static func stack(of thread: ThreadReport, in dump: [String]) -> [String] {
        let marks: [String] = [" nid=0x\(String(thread.id, radix: 16)) ", " nid=\(thread.id) ", "Current thread "]
        let head: Int? =
            dump.firstIndex { line in marks.contains { line.contains($0) } }
            ?? dump.firstIndex { $0.hasPrefix("goroutine ") && !$0.hasPrefix("goroutine 0 ") }
        guard let head else { return [] }
        let isGo: Bool = dump[head].hasPrefix("goroutine ")
        let frames = dump[(head + 1)...].prefix { isGo ? !$0.hasPrefix("goroutine ") : $0.first?.isWhitespace == true }
        return frames.prefix(frameLimit).map {
            $0.trimmingCharacters(in: .whitespaces).components(separatedBy: " fp=")[0]
        }
    }

    /// Returns the frames by the id of their thread.
    private func debuggerStacks(of threads: [ThreadReport]) -> [Int: [String]] {
        guard !threads.isEmpty else { return [:] }
        let ids: [Int: Int] = host.threadIDs
        _ = host.exchange(request([.detach]))
        var stacks: [Int: [String]] = [:]
        for process in Set(threads.compactMap { ids[$0.processID] }) {
            let settings: [String] = [
                "sysroot /proc/\(process)/root", "auto-load off", "debuginfod enabled off", "print address off",
                "print frame-arguments none", "filename-display basename", "width 0",
            ]
            let command: [String] =
                ["gdb", "-nx", "-batch"] + settings.flatMap { ["-iex", "set \($0)"] }
                + ["/proc/\(process)/exe", "-p", "\(process)", "-ex", "thread apply all bt \(Self.frameLimit)"]
            var current: Int?
            for line in (SourceLines.output(of: command) ?? "").split(separator: "\n") {
                if line.hasPrefix("Thread "), let match = line.firstMatch(of: /(?:LWP|process) (\d+)/) {
                    current = ids.first { $0.value == Int(match.1) }?.key
                } else if let current, let match = line.wholeMatch(of: /#\d+ +(.*?) \(.*?\)( at .*| from .*)?/) {
                    let source: Substring = match.2.map { $0.split(separator: "/").last ?? $0 } ?? ""
                    let suffix: Substring = source.first == " " || source.isEmpty ? source : " of " + source
                    stacks[current, default: []].append("in \(match.1)\(suffix)")
                }
            }
        }
        return stacks
    }
}
