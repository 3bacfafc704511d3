/// The files under `/proc` and `/sys`, many of which reveal real time or the load of the machine.
enum ProcFiles {
    enum Content {
        /// The real content, which is the same in every run on one machine.
        case constant
        case replaced(String)
        /// The real content, which may differ between runs.
        case varying
    }

    /// The memory that programs are told of.
    static let memorySize: Int = 4 << 30

    private static let constantFilesOfProcess: [String] = [
        "maps", "cmdline", "comm", "environ", "auxv", "limits", "coredump_filter", "oom_score_adj", "oom_adj",
        "uid_map", "gid_map", "setgroups", "attr/current", "loginuid", "cpuset", "net/if_inet6", "net/route",
        "net/protocols", "net/igmp",
    ]
    /// The statistics that programs only report; they keep their real names and layout, and count nothing.
    private static let counters: [String] = [
        "/proc/vmstat", "/proc/schedstat", "/proc/pressure/", "/proc/sys/fs/file-nr", "/proc/sys/fs/aio-nr",
        "/proc/sys/fs/inode-nr", "/sys/kernel/mm/hugepages/",
    ]
    private static let countersOfNodes: [String] = ["/meminfo", "/numastat", "/vmstat", "/free_hugepages"]
    private static let countersOfProcess: [String] = [
        "net/dev", "net/netstat", "net/snmp", "net/snmp6", "net/sockstat", "net/sockstat6", "schedstat", "io",
    ]
    private static let constantPrefixes: [String] = [
        "/proc/sys/kernel/", "/proc/sys/vm/", "/proc/sys/net/", "/proc/sys/crypto/", "/proc/sys/fs/file-max",
        "/proc/sys/fs/nr_open", "/proc/sys/fs/pipe-max-size", "/proc/filesystems", "/proc/version", "/proc/cmdline",
        "/proc/sys/fs/aio-max-nr", "/proc/sys/fs/inotify/", "/proc/sys/user/", "/sys/kernel/mm/transparent_hugepage/",
        "/sys/devices/system/clocksource/",
        "/sys/devices/system/cpu/", "/sys/devices/system/node/", "/sys/devices/virtual/dmi/",
    ]

    static func content(of path: String, tracer: Tracer) -> Content {
        if let text = machineFile(path, tracer) { return .replaced(text) }
        var parts = path.split(separator: "/")[...]
        guard parts.count > 2, parts[0] == "proc", let id = Int(parts[1]) else {
            if parts.contains("block") || parts.starts(with: ["sys", "fs", "cgroup"]) { return resourceFile(path) }
            if counters.contains(where: path.hasPrefix) || countersOfNodes.contains(where: path.hasSuffix) {
                return withoutNumbers(path)
            }
            return constantPrefixes.contains(where: path.hasPrefix) ? .constant : .varying
        }
        parts = parts.dropFirst(parts[2] == "task" ? 4 : 2)
        let name = parts.joined(separator: "/")
        if let text = processFile(name, Path("\(path)"), tracer.threadsByID[id]?.process) {
            return .replaced(text)
        }
        if parts.first == "net",
            let text = tracer.socketTable(String(parts.last ?? ""), real: Path("\(path)").wholeContent)
        {
            return .replaced(text)
        }
        if parts.first == "fdinfo" {
            return .replaced(lines(of: path).filter { $0.hasPrefix("pos") || $0.hasPrefix("flags") }.joined())
        }
        if countersOfProcess.contains(name) { return withoutNumbers(path) }
        return constantFilesOfProcess.contains(name) ? .constant : .varying
    }

    private static func lines(of path: String) -> [String] {
        Path("\(path)").wholeContent.text.split(separator: "\n").map { $0 + "\n" }
    }

    /// Replaces each word that is a number, and each number after `=`, by 0.
    private static func withoutNumbers(_ path: String) -> Content {
        func zeroed(_ word: Substring) -> Substring {
            let start = word.lastIndex(of: "=").map(word.index(after:)) ?? word.startIndex
            let isNumber = start < word.endIndex && word[start...].allSatisfy { $0.isNumber || $0 == "." || $0 == "-" }
            return isNumber ? word[..<start] + "0" : word
        }
        return .replaced(
            lines(of: path).map { $0.split(whereSeparator: \.isWhitespace).map(zeroed).joined(separator: " ") + "\n" }
                .joined())
    }

    /// A file about a real disk or a control group: either a setting, or how much is in use.
    private static func resourceFile(_ path: String) -> Content {
        let usage: [String] = [
            "stat", "inflight", "current", "usage", "pressure", "events", "peak", "failcnt", "percpu",
        ]
        let name: Substring = path.split(separator: "/").last ?? ""
        return usage.contains { name.contains($0) } ? withoutNumbers(path) : .constant
    }

    private static func machineFile(_ path: String, _ tracer: Tracer) -> String? {
        let (ticks, kilobytes) = (tracer.clock.uptime / (10 * Time.millisecond), memorySize / 1_024)
        let processors = 0..<tracer.settings.processorCount
        switch path {
        case "/proc/uptime": return "\(ticks / 100).\(ticks / 10 % 10)\(ticks % 10) 0.00\n"
        case "/proc/loadavg": return "0.00 0.00 0.00 1/1 1\n"
        case "/proc/stat":
            let boot = (tracer.clock.date - tracer.clock.uptime) / Time.second
            let rows = [("cpu ", ticks * processors.count)] + processors.map { ("cpu\($0)", ticks) }
            return rows.map { "\($0) 0 0 0 \($1) 0 0 0 0 0 0\n" }.joined() + "ctxt 0\nbtime \(boot)\n"
        case "/proc/meminfo":
            let halves = ["MemFree", "MemAvailable"].map { "\($0): \(kilobytes / 2) kB\n" }
            let zeros = ["Buffers", "Cached", "Active", "Inactive", "Shmem", "SwapTotal", "SwapFree"].map {
                "\($0): 0 kB\n"
            }
            return "MemTotal: \(kilobytes) kB\n" + (halves + zeros).joined() + "Hugepagesize: 2048 kB\n"
        case "/proc/cpuinfo":
            let model = "model name\t: virtual\ncpu MHz\t\t: 1000.000\ncpu cores\t: \(processors.count)\n\n"
            return processors.map { "processor\t: \($0)\n\(model)" }.joined()
        case "/proc/diskstats": return "0 1 root" + String(repeating: " 0", count: 17) + "\n"
        case "/proc/partitions": return "major minor  #blocks  name\n\n   0        1   67108864 root\n"
        case "/proc/swaps": return "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n"
        case "/proc/cgroups": return "#subsys_name\thierarchy\tnum_cgroups\tenabled\n"
        case "/proc/sys/kernel/random/entropy_avail": return "256\n"
        case "/proc/sys/kernel/random/uuid": return identifier(tracer.entropy.bytes(16))
        case "/proc/sys/kernel/random/boot_id":
            // A setup that all seeds share must see the same one.
            var random = RandomStream(
                seed: UInt64(tracer.settings.address), purpose: UInt64(tracer.now - tracer.clock.uptime + Time.never))
            return identifier(random.bytes(16))
        case "/sys/devices/system/cpu/online", "/sys/devices/system/cpu/possible", "/sys/devices/system/cpu/present":
            return processors.count == 1 ? "0\n" : "0-\(processors.count - 1)\n"
        case _: return path.hasPrefix("/sys/devices/system/cpu/") && path.hasSuffix("cur_freq") ? "1000000\n" : nil
        }
    }

    private static func processFile(_ name: String, _ path: Path, _ process: TracedProcess?) -> String? {
        // The tracer is process 1, and any other that it does not know has ended.
        let isZombie = process == nil && !path.bytes.starts(with: "/proc/1/".utf8)
        let state = isZombie ? "Z (zombie)" : process?.isStopped == true ? "T (stopped)" : "S (sleeping)"
        switch name {
        case "cgroup": return "0::/\n"
        case "mountinfo": return "1 1 0:1 / / rw - ext4 /dev/root rw\n2 1 0:2 / /proc rw - proc proc rw\n"
        case "mounts": return "/dev/root / ext4 rw 0 0\nproc /proc proc rw 0 0\n"
        case "statm": return "4096 4096 0 0 0 4096 0\n"
        case "smaps", "smaps_rollup", "numa_maps": return ""
        case "stat":
            var fields = statusFields(path.content)
            guard fields.count > 43 else { return "" }
            // Page faults, times, the use of memory, the processor and the waits for the disk.
            for index in Array(9...16) + [38, 41] { fields[index] = "0" }
            fields[13] = "\((process?.processorTime ?? 0) / (10 * Time.millisecond))"
            fields[21] = "\((process?.startTime ?? 0) / (10 * Time.millisecond))"
            (fields[2], fields[22], fields[23]) = (String(state.prefix(1)), "16777216", "4096")
            return fields.joined(separator: " ") + "\n"
        case "status":
            let varying = ["Vm", "Rss", "SigQ", "Cpus_allowed", "voluntary", "nonvoluntary", "TracerPid", "Ngid"]
            let lines = path.content.text.split(separator: "\n").filter { !varying.contains(where: $0.hasPrefix) }
            return lines.map { $0.hasPrefix("State:") ? "State:\t\(state)" : $0 }.joined(separator: "\n")
                + "\nTracerPid:\t0\nVmSize:\t16384 kB\nVmHWM:\t16384 kB\nVmRSS:\t16384 kB\n"
        case _: return nil
        }
    }

    private static func identifier(_ bytes: [UInt8]) -> String {
        let digits = bytes.map { String(Int($0) + 256, radix: 16).dropFirst() }
        return [0..<4, 4..<6, 6..<8, 8..<10, 10..<16].map { digits[$0].joined() }.joined(separator: "-") + "\n"
    }

    /// The fields of a `stat` file, of which the second is a name in parentheses that may have spaces.
    static func statusFields(_ content: [UInt8]) -> [String] {
        guard let start = content.firstIndex(of: UInt8(ascii: "(")), let end = content.lastIndex(of: UInt8(ascii: ")"))
        else { return [] }
        let rest = content[(end + 1)...].split { $0 <= 32 }
        return ([content[..<(start - 1)], content[start...end]] + rest).map { Array($0).text }
    }
}
