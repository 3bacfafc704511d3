import MeshCore
import Scenarios
import Synchronization

/// The kind of worlds that a campaign without files draws, one for each seed.
struct FuzzWorlds: Sendable {
    let name: String
    let world: @Sendable (_ seed: UInt64) throws -> Scenario

    /// The values of `--profile`, those of the program's own protocols first; the first of all is the default.
    static var all: [FuzzWorlds] {
        let profiles = [FuzzProfile.all] + FuzzProfile.allCases.filter { $0 != .all }
        let own = Tool.current.own.map { subject in
            let leaders = Leaders(subject)
            let name = "\(subject.vocabulary.own?.name ?? "")"
            return FuzzWorlds(name: name) { seed in
                // The question for leaders is answered by a run.
                try RunName("mesh fuzz \(option(name)) --seeds \(seed)+1").during {
                    try subject.fuzzed(seed: seed) { leaders.exist }
                }
            }
        }
        return own
            + profiles.map { profile in
                FuzzWorlds(name: profile.name) { seed in
                    if profile == .all, ChannelMember.isDrawn(by: seed) { return try ChannelMember.world(seed: seed) }
                    return try Scenario.fuzzed(seed: seed, profile: profile)
                }
            } + [FuzzWorlds(name: "journal") { try ChannelMember.world(seed: $0) }]
    }

    /// The name of the worlds that ``program(_:)`` draws, in front of the command.
    private static let programName = "program "

    static func isProgram(_ name: String) -> Bool { name.hasPrefix(programName) }

    /// The worlds of a name in a record.
    static func named(_ name: String) throws -> FuzzWorlds {
        if isProgram(name) { return program(String(name.dropFirst(programName.count))) }
        return try Values.choice(name, "profile", among: all) { $0.name }
    }

    /// The option that chooses the worlds of a name.
    static func option(_ name: String) -> String {
        isProgram(name) ? "--program \"\(name.dropFirst(programName.count))\"" : "--profile \(name)"
    }

    /// The worlds of a program of any language, with the command that starts it.
    static func program(_ command: String) -> FuzzWorlds {
        FuzzWorlds(name: programName + command) { seed in
            // Without its command, no program runs that could lead.
            var world = try Program.fuzzed(seed: seed) { false }
            world.cluster.own?.operand = Bytes(command)
            // Most programs serve one workload, and nobody knows which.
            world.workloads.removeAll { $0.kind == .own }
            return world
        }
    }
}

/// Whether machines of a protocol lead, which takes a run to find out.
private final class Leaders: Sendable {
    private let subject: any Subject.Type
    private let answer = Mutex<Bool?>(nil)

    init(_ subject: any Subject.Type) { self.subject = subject }

    var exist: Bool {
        answer.withLock { answer in
            let exist = answer ?? subject.hasLeaders
            answer = exist
            return exist
        }
    }
}
