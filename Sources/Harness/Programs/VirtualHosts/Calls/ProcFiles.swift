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
        "uid_map", "gid_map", "setgroups", "attr/current", "loginuid", "cpuset",
    ]
    private static let constantPrefixes: [String] = [
        "/proc/sys/kernel/", "/proc/sys/vm/", "/proc/sys/net/", "/proc/sys/crypto/", "/proc/sys/fs/file-max",
        "/proc/sys/fs/nr_open", "/proc/sys/fs/pipe-max-size", "/proc/filesystems", "/proc/version", "/proc/cmdline",
        "/proc/net/if_inet6", "/sys/kernel/mm/transparent_hugepage/", "/sys/devices/system/clocksource/",
        "/sys/devices/system/cpu/",
    ]

    static func content(of path: String, tracer: Tracer) -> Content {
        if let text = machineFile(path, tracer) { return .replaced(text) }
        var parts = path.split(separator: "/")[...]
        guard parts.count > 2, parts[0] == "proc", let id = Int(parts[1]) else {
            return constantPrefixes.contains(where: path.hasPrefix) ? .constant : .varying
        }
        parts = parts.dropFirst(parts[2] == "task" ? 4 : 2)
        let name = parts.joined(separator: "/")
        if let text = processFile(name, Path("\(path)"), tracer.processes.first { $0.id == id }) {
            return .replaced(text)
        }
        return constantFilesOfProcess.contains(name) || name == "net/if_inet6" ? .constant : .varying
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
        case "/proc/cgroups": return "#subsys_name\thierarchy\tnum_cgroups\tenabled\n"
        case "/proc/sys/kernel/random/entropy_avail": return "256\n"
        case "/proc/sys/kernel/random/uuid": return identifier(tracer.entropy.bytes(16))
        case "/proc/sys/kernel/random/boot_id":
            var random = RandomStream(
                seed: tracer.settings.seed, purpose: UInt64(tracer.now - tracer.clock.uptime + Time.never))
            return identifier(random.bytes(16))
        case "/sys/devices/system/cpu/online", "/sys/devices/system/cpu/possible", "/sys/devices/system/cpu/present":
            return processors.count == 1 ? "0\n" : "0-\(processors.count - 1)\n"
        case _: return path.hasPrefix("/sys/devices/system/cpu/") && path.hasSuffix("cur_freq") ? "1000000\n" : nil
        }
    }

    private static func processFile(_ name: String, _ path: Path, _ process: TracedProcess?) -> String? {
        switch name {
        case "cgroup": return "0::/\n"
        case "mountinfo": return "1 1 0:1 / / rw - ext4 /dev/root rw\n2 1 0:2 / /proc rw - proc proc rw\n"
        case "mounts": return "/dev/root / ext4 rw 0 0\nproc /proc proc rw 0 0\n"
        case "statm": return "4096 4096 0 0 0 4096 0\n"
        case "smaps", "smaps_rollup", "io": return ""
        case "stat":
            var fields = statusFields(path.content)
            guard fields.count > 43 else { return "" }
            // Page faults, times, the start, the use of memory, the processor and the waits for the disk.
            for index in Array(9...16) + [21, 38, 41] { fields[index] = "0" }
            fields[13] = "\((process?.processorTime ?? 0) / (10 * Time.millisecond))"
            (fields[2], fields[22], fields[23]) = (fields[2] == "Z" ? "Z" : "S", "16777216", "4096")
            return fields.joined(separator: " ") + "\n"
        case "status":
            let varying = ["Vm", "Rss", "SigQ", "Cpus_allowed", "voluntary", "nonvoluntary", "TracerPid", "Ngid"]
            let lines = path.content.text.split(separator: "\n").filter { !varying.contains(where: $0.hasPrefix) }
            return lines.joined(separator: "\n")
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
