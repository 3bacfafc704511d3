import MeshCore
import MeshRuntime
import SimulationCommands

/// The omissions of a backup that the operator knows of, and that therefore do not fail a command.
struct AcceptedOmissions {
    static let option: Option = Option(
        name: "--accept-omissions", value: "ID,...|all", summary: "succeed although the report lists these omissions")

    private let ids: [String]

    init(_ arguments: Arguments) throws {
        ids = arguments.value(Self.option.name)?.split(separator: ",").map { String($0) } ?? []
        for id in ids where id != "all" && NodeID(text: id) == nil && UInt32(id, radix: 16) == nil {
            throw UsageError(
                "\(Self.option.name): \"\(id)\" is not the id of an omission",
                hint: "\"mesh backup --verify\" shows one after each omission")
        }
    }

    /// Returns a failure, and explains it, if a backup has any other omission.
    func check(_ backup: Backup) -> ExitStatus {
        let all: [String] = backup.allOmissions.map(\.id)
        guard !ids.contains("all"), !all.allSatisfy(ids.contains) else { return .success }
        Terminal.error(
            "mesh: \(backup.path) is incomplete; if the omitted data is saved elsewhere or not needed, add "
                + "\(Self.option.name) \(all.joined(separator: ","))")
        return .failure
    }
}
