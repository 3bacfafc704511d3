import Foundation
import MeshCore
import ProcessSimulation
import VirtualHosts

/// Describes the threads of a run that is over, with their stacks; the host cannot go on afterwards.
///
/// The runtimes of Java, Go and Python print their own. For other programs, gdb reads them.
struct ThreadStacks {
    /// Enough to get from the C library to the program's own code.
    private static let frameLimit: Int = 40
    /// As many different stacks as fit on a screen.
    private static let stackLimit: Int = 6
    /// How long a runtime gets to print, in nanoseconds; Java first waits for a safepoint.
    private static let dumpTime: Int = 500_000_000

    private let host: HostConnection
    private let start: HostRequest

    init(of run: RunningCommand) { (host, start) = (run.host.connection, run.request) }

    /// Leaves out the threads of runtimes and test runners, and shows equal ones once.
    func describeAll() -> [String] {
        var threads: [ThreadReport] = []
        for case .threads(.described(let thread)) in host.exchange(request([.describeThreads])).events {
            threads.append(thread)
        }
        let (dump, dumped) = runtimeDump(of: 0)
        let native: [ThreadReport] = threads.filter { !dumped.contains($0.processID) }
        let frames: [Int: [Stack.Frame]] = debuggerFrames(of: native)
        let all: [Stack] =
            native.map { Stack(title: "\($0.title) \($0.activity)", frames: frames[$0.id] ?? []) }
            + Stack.all(inDump: dump).map { Stack(title: Self.shortened($0.title), frames: $0.frames) }
        var groups: [(title: String, lines: [String], count: Int)] = []
        for stack in all.contains(where: \.hasOwnFrame) ? all.filter(\.hasOwnFrame) : all {
            let lines: [String] = stack.lines
            if !lines.isEmpty,
                let index = groups.firstIndex(where: {
                    $0.lines == lines && Self.activity(in: $0.title) == Self.activity(in: stack.title)
                })
            {
                groups[index].count += 1
            } else {
                groups.append((stack.title, lines, 1))
            }
        }
        let shown = groups.prefix(Self.stackLimit)
        let rest: Int = all.count - shown.reduce(0) { $0 + $1.count }
        return shown.flatMap { title, lines, count in
            ["  \(title)" + (count > 1 ? ", and \(count - 1) more" : "")] + lines.map { "      \($0)" }
        } + (rest == 0 ? [] : ["  and \(Units.counted(rest, "other thread", "other threads"))"])
            + Self.javaDeadlock(in: dump).map { "  \($0)" }
            + (frames.isEmpty && dumped.isEmpty ? ["  for their stacks, install gdb"] : [])
    }

    /// Returns the stack of one thread, and whether it is in the user's own source.
    func describe(_ thread: ThreadReport) -> (lines: [String], isOwn: Bool) {
        let place: String = SourceLines.describe(
            offset: thread.offset, in: thread.file.isEmpty ? "" : host.root + thread.file)
        let (dump, dumped) = runtimeDump(of: thread.id)
        let stack: Stack? =
            dumped.isEmpty
            ? debuggerFrames(of: [thread])[thread.id].map { Stack(title: "", frames: $0) }
            : Self.stack(of: thread, in: dump)
        guard let stack, !stack.frames.isEmpty else { return ([place], false) }
        return (stack.lines, stack.hasOwnFrame)
    }

    private func request(_ actions: [HostAction], at time: Int = 0) -> HostRequest {
        var request: HostRequest = HostRequest(time: time, actions: actions)
        request.conditions.epoch = start.conditions.epoch
        return request
    }

    private func runtimeDump(of id: Int) -> (text: String, processes: Set<Int>) {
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
            // Java goes on after its dump, which ends with this line.
            let isWhole: Bool = text.suffix(2_000).contains("JNI global refs".utf8) && id != 0
            next = processes.isEmpty || isWhole ? nil : time.map { request([], at: $0) }
        }
        return (String(decoding: text, as: UTF8.self), processes)
    }

    /// The first goroutine is the one that was running.
    private static func stack(of thread: ThreadReport, in dump: String) -> Stack? {
        let marks: [String] = [" nid=0x\(String(thread.id, radix: 16)) ", " nid=\(thread.id) ", "Current thread "]
        let stacks: [Stack] = Stack.all(inDump: dump)
        return stacks.first { stack in marks.contains { stack.title.contains($0) } }
            ?? stacks.first { $0.title.hasPrefix("goroutine ") && !$0.title.hasPrefix("goroutine 0 ") }
    }

    private static func activity(in title: String) -> Substring? { title.firstMatch(of: /waits .*/)?.output }

    /// Leaves out the addresses and the priorities.
    private static func shortened(_ title: String) -> String {
        if let java = title.prefixMatch(of: /".*"/) { return "the Java thread \(java.output)" }
        if let go = title.prefixMatch(of: /(goroutine \d+) .*(\[.*\])/) { return "\(go.1) \(go.2)" }
        return "a Python thread"
    }

    /// Java knows the owners of locks that the kernel does not see.
    private static func javaDeadlock(in dump: String) -> [String] {
        guard let start = dump.firstRange(of: "Found one Java-level deadlock") else { return [] }
        let part: String = dump[start.upperBound...].components(separatedBy: "Java stack information")[0]
        return ["Java has found a deadlock:"]
            + part.matches(of: /(".*"):\n.*\(.*a (.*)\),?\n.*held by (".*")/).map {
                "    \($0.1) waits for a \($0.2) that \($0.3) holds"
            }
    }

    /// Returns the frames by the id of their thread.
    private func debuggerFrames(of threads: [ThreadReport]) -> [Int: [Stack.Frame]] {
        guard !threads.isEmpty else { return [:] }
        let ids: [Int: Int] = host.threadIDs
        _ = host.exchange(request([.detach]))
        var stacks: [Int: [Stack.Frame]] = [:]
        for process in Set(threads.compactMap { ids[$0.processID] }) {
            let settings: [String] = [
                "sysroot /proc/\(process)/root", "auto-load off", "debuginfod enabled off",
                "print frame-arguments none", "filename-display absolute", "width 0",
            ]
            let command: [String] =
                ["gdb", "-nx", "-batch"] + settings.flatMap { ["-iex", "set \($0)"] }
                + ["/proc/\(process)/exe", "-p", "\(process)", "-ex", "thread apply all bt \(Self.frameLimit)"]
            var current: Int?
            for line in (SourceLines.output(of: command) ?? "").split(separator: "\n") {
                if line.hasPrefix("Thread "), let match = line.firstMatch(of: /(?:LWP|process) (\d+)/) {
                    current = ids.first { $0.value == Int(match.1) }?.key
                } else if let current, let frame = Stack.frame(inBacktrace: line, of: process) {
                    stacks[current, default: []].append(frame)
                }
            }
        }
        return stacks
    }
}
