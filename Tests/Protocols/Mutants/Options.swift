#if MUTANTS
import MeshCore
import Scenarios

/// An invalid command line or campaign.
struct UsageError: Error {
    var text: String
}

struct Options {
    /// The number of mutation runs per mutant, each with different seeds.
    var campaigns = 5
    /// The time limit of one mutation run; two minutes is a hundred times what the slowest one needs.
    var timeLimit = Duration.seconds(120)
    var specs = MutantSpec.all
    /// Whether the table is written in Markdown.
    var isMarkdown = false
    /// Whether the same seeds are also run without a mutant, as a control.
    var hasControl = true
    /// Whether failing scenarios are shrunk.
    var shrinks = true
    /// The profile whose generated scenarios replace the campaigns, to compare the exploration strategies.
    var profile: FuzzProfile?
    /// The number of events after which a mutation run over generated scenarios gives up.
    var eventLimit: UInt64 = 20_000_000
    /// The time limit for shrinking one scenario.
    var shrinkLimit = Duration.seconds(30)
    /// The zero-based index of the shard of mutants to run, and the number of shards.
    private var part = (index: 0, of: 1)
    /// Whether shrunk scenarios are printed.
    var showsShrunk = false

    init(_ arguments: ArraySlice<String>) throws(UsageError) {
        var rest = arguments
        var names: [String] = []
        while let word = rest.popFirst() {
            switch word {
            case "--quick":
                campaigns = 1
                shrinkLimit = .seconds(5)
            case "--part":
                let numbers = (rest.popFirst() ?? "").split(separator: "/").compactMap { Int($0) }
                guard numbers.count == 2, numbers[0] >= 1, numbers[0] <= numbers[1] else {
                    throw UsageError(text: "--part needs something like 1/2")
                }
                part = (numbers[0] - 1, numbers[1])
            case "--markdown": isMarkdown = true
            case "--no-control": hasControl = false
            case "--no-shrinking": shrinks = false
            case "--show": showsShrunk = true
            case "--campaigns":
                guard let text = rest.popFirst(), let count = Int(text), count > 0 else {
                    throw UsageError(text: "--campaigns needs a number above 0")
                }
                campaigns = count
            case "--time-limit":
                guard let text = rest.popFirst(), let seconds = Int(text), seconds > 0 else {
                    throw UsageError(text: "--time-limit needs a number of seconds above 0")
                }
                timeLimit = .seconds(seconds)
            case "--worlds":
                let name = rest.popFirst()
                guard let profile = FuzzProfile.allCases.first(where: { $0.name == name }) else {
                    throw UsageError(text: "--worlds needs the name of a profile")
                }
                self.profile = profile
            case "--events":
                guard let text = rest.popFirst(), let count = UInt64(text), count > 0 else {
                    throw UsageError(text: "--events needs a number above 0")
                }
                eventLimit = count
            case "--only":
                guard let name = rest.popFirst() else { throw UsageError(text: "--only needs the name of a mutant") }
                names.append(name)
            case _:
                let known =
                    "--quick --part I/N --campaigns N --only MUTANT --time-limit SECONDS --markdown --no-control "
                    + "--no-shrinking --show --worlds PROFILE --events N"
                throw UsageError(text: "unknown option \(word); known: \(known)")
            }
        }
        guard !names.isEmpty else {
            specs = specs.indices.filter { $0 % part.of == part.index }.map { specs[$0] }
            return
        }
        specs = specs.filter { names.contains("\($0.mutant)") }
        guard !specs.isEmpty else { throw UsageError(text: "no mutant is called \(names.joined(separator: " or "))") }
    }
}
#endif
