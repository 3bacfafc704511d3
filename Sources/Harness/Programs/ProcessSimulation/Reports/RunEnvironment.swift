import CampaignEngine
import Foundation
import MeshCore
import Scenarios
import VirtualHosts

/// What a run has depended on besides its scenario and its seed, as a bundle records it.
struct RunEnvironment {
    static let fileName: String = "environment.json"
    /// The folder of a bundle with what the run has read in `$MESH_FILES`.
    static let filesName: String = "files"

    private static let format: Int = 1
    /// A bundle that is larger would not fit in a bug report.
    private static let copyLimit: Int = 25 << 20
    /// How many differences of each kind a replay names.
    private static let shownLimit: Int = 8
    private static let filesPrefix: String = "$MESH_FILES"
    /// How the names begin of the features by which programs choose their code, or which Mesh uses to hide others.
    private static let featurePrefixes: [String] = [
        "sse", "ssse", "avx", "amx", "fma", "f16c", "bmi", "abm", "adx", "aes", "vaes", "sha", "gfni", "pclmul",
        "vpclmul", "popcnt", "movbe", "erms", "fsrm", "cpuid_fault",
    ]

    /// The paths of the executables, libraries and other files, as hosts name them.
    private let inputs: [String]
    private let scenario: Scenario

    init(of scenario: Scenario, inputs: some Sequence<String>) {
        let names: [String] = inputs.compactMap { path in
            // These differ between two installations of the same programs.
            guard path != "/etc/ld.so.cache" else { return nil }
            return path.replacing(/__pycache__\/([^\/.]+)\.[^\/]*pyc$/) { "\($0.1).py" }
                .replacing(HostSettings.filesFolder, with: Self.filesPrefix, maxReplacements: 1)
        }
        (self.scenario, self.inputs) = (scenario, Set(names).sorted())
    }

    private var folder: String { scenario.cluster.custom?.processes?.files?.text ?? "." }

    private func content(of input: String) -> Data? {
        let path: String = input.hasPrefix(Self.filesPrefix) ? folder + input.dropFirst(Self.filesPrefix.count) : input
        let file: URL = URL(fileURLWithPath: path).resolvingSymlinksInPath()
        guard (try? file.resourceValues(forKeys: [.isRegularFileKey]))?.isRegularFile == true else { return nil }
        return try? Data(contentsOf: file, options: .alwaysMapped)
    }

    private static func fingerprint(_ data: Data) -> String {
        "\(data.count) bytes, \(Build.fingerprint(of: data).prefix(16))"
    }

    /// For each kind of dependency, its names with their values on this machine.
    private var sections: [(kind: String, values: [(name: String, value: String)])] {
        func text(_ path: String) -> String {
            String(decoding: (try? FileHandle(forReadingAtPath: path)?.readToEnd()) ?? Data(), as: UTF8.self)
        }
        let flags: Substring = text("/proc/cpuinfo").split(separator: "\n").first { $0.hasPrefix("flags") } ?? ""
        let features: [Substring] = flags.split(separator: " ").filter {
            Self.featurePrefixes.contains(where: $0.hasPrefix)
        }
        let images: [String] = scenario.cluster.custom?.processes?.images.map(\.text.text) ?? []
        let kernel: Substring = text("/proc/sys/kernel/osrelease").dropLast()
        let limits: [(name: String, value: String)] = text("/proc/self/limits").split(separator: "\n").compactMap {
            $0.prefixMatch(of: /Max (file size|stack size|open files|address space) +(\w+)/).map {
                ("\($0.1)", "\($0.2)")
            }
        }
        return [
            ("file", inputs.compactMap { name in content(of: name).map { (name, Self.fingerprint($0)) } }),
            ("image", images.enumerated().map { ("\($0 + 1)", (try? ContainerImage.load($1))?.id ?? "missing") }),
            ("variable", Host.inheritedVariables),
            ("limit of", limits),
            ("processor feature", features.sorted().map { (String($0), "present") }),
            ("version of", [("Linux", String(kernel)), ("Mesh", Version.text)]),
        ]
    }

    /// Writes the record of a run into a bundle, with what it has used of `$MESH_FILES`.
    func write(into bundle: String, report: Report) throws {
        let groups: [String] = sections.map { kind, values in
            let lines: [String] = values.map { "\n  \(JSON.text($0.name)): \(JSON.text($0.value))" }
            return "\(JSON.text(kind)): {\(lines.joined(separator: ","))}"
        }
        let head: String = "{\"format\": \(Self.format), \"seed\": \(report.seed), \"digest\": \"\(report.digest)\",\n"
        let text: String = head + groups.joined(separator: ",\n") + "}\n"
        try Data(text.utf8).write(to: URL(fileURLWithPath: "\(bundle)/\(Self.fileName)"), options: .atomic)
        let files: FileManager = FileManager.default
        let source: String = URL(fileURLWithPath: folder).resolvingSymlinksInPath().path
        let used: [String] = inputs.filter { $0.hasPrefix(Self.filesPrefix + "/") }.map {
            String($0.dropFirst(Self.filesPrefix.count))
        }
        .filter {
            URL(fileURLWithPath: source + $0).resolvingSymlinksInPath().path == source + $0
                && files.fileExists(atPath: source + $0)
        }
        guard used.reduce(0, { $0 + (content(of: source + $1)?.count ?? 0) }) <= Self.copyLimit else { return }
        // A program may have come by any link, or looked for any folder, in a folder that it has used.
        let places: Set<String> = Set(used.flatMap { sequence(first: $0, next: Self.parent).dropFirst() })
        for place in places.union([""]).sorted() {
            let target: String = "\(bundle)/\(Self.filesName)\(place)"
            try files.createDirectory(atPath: target, withIntermediateDirectories: true)
            for name in (try? files.contentsOfDirectory(atPath: source + place)) ?? [] {
                let path: String = "\(source)\(place)/\(name)"
                let kind: FileAttributeType? = (try? files.attributesOfItem(atPath: path))?[.type] as? FileAttributeType
                if kind == .typeDirectory {
                    try files.createDirectory(atPath: "\(target)/\(name)", withIntermediateDirectories: true)
                } else if kind == .typeSymbolicLink || used.contains("\(place)/\(name)") {
                    try files.copyItem(atPath: path, toPath: "\(target)/\(name)")
                }
            }
        }
    }

    private static func parent(of path: String) -> String? { path.lastIndex(of: "/").map { String(path[..<$0]) } }

    /// The record in a folder, if that is a bundle.
    static func record(in folder: String) -> JSON? {
        let (files, path) = (FileManager.default, "\(folder)/\(fileName)")
        guard let data = files.contents(atPath: path), files.fileExists(atPath: "\(folder)/scenario.mesh") else {
            return nil
        }
        guard let record = try? JSON(parsing: TextFile(Array(data)).bytes), record["format"]?.int == format else {
            HostWarnings.printOnce(
                "warning: \(path) is damaged or from a later version, so nothing is compared with it")
            return nil
        }
        return record
    }

    /// Says what a scenario would find on this machine that is not as recorded.
    static func differences(from record: JSON, for scenario: Scenario) -> [String] {
        func members(_ kind: String) -> [String: String] {
            guard case .object(let members)? = record[kind] else { return [:] }
            return Dictionary(members.map { ($0.0, $0.1.string ?? "") }) { first, _ in first }
        }
        return RunEnvironment(of: scenario, inputs: members("file").keys).sections.flatMap { kind, values -> [String] in
            let (old, new) = (members(kind), Dictionary(values.map { ($0.name, $0.value) }) { first, _ in first })
            let lines: [String] = Set(old.keys).union(new.keys).sorted().filter { old[$0] != new[$0] }.map { name in
                "\(kind) \(name): \(new[name] ?? "missing") here, \(old[name] ?? "missing") there"
            }
            let rest: Int = lines.count - shownLimit
            return lines.prefix(shownLimit) + (rest > 0 ? ["and \(rest) more of this kind"] : [])
        }
    }
}
