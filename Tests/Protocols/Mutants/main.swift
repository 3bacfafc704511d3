#if MUTANTS
import Foundation
import Scenarios

// Enables each mutant in turn and runs the campaign that should catch it, then repeats the same campaigns and seeds
// without a mutant. Prints a table. Exits with status 0 if every mutant violated an expected property and the unmutated
// code violated none, with 1 otherwise, and with 2 on a usage error.

do {
    let options = try Options(CommandLine.arguments.dropFirst())
    let registryErrors = try MutantRegistry.errors()
    for error in registryErrors { printLine("mutants: \(error)") }
    guard registryErrors.isEmpty else { exit(1) }
    if let profile = options.profile {
        try StrategyComparison(options: options, profile: profile, eventLimit: options.eventLimit).run()
        exit(0)
    }
    var runner = MutationRunner(options)
    exit(try runner.run() ? 0 : 1)
} catch let error as UsageError {
    printLine("mutants: \(error.text)")
    exit(2)
} catch let error as Scenario.ParseFailure {
    printLine("a generated scenario is invalid: \(error)")
    exit(2)
} catch let error as Scenario.ParseError {
    printLine("a campaign is invalid: \(error)")
    exit(2)
}
#else
print("mutants: built without the trait Mutants; run scripts/campaigns/mutants")
#endif
