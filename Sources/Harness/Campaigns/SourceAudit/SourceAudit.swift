import Foundation
package import Scenarios
import Synchronization

/// Finds the checkers, methods and marks of a custom protocol that nothing calls, by reading its source.
///
/// Neither types nor symbols can show them, because any name is legal and the optimiser removes unused code.
package enum SourceAudit {
    private static let findings: Mutex<[ObjectIdentifier: String?]> = Mutex([:])
    private static let declarations: Mutex<[ObjectIdentifier: [PropertyTests]]> = Mutex([:])
    private static let outlines: Mutex<[String: SourceOutline]> = Mutex([:])

    /// The methods of `Checker` and `Observer` whose absence no type shows.
    private static let otherRequirements: [String] = ["willInject", "twinDidStep", "convergenceKey", "forwardRelease"]

    /// Returns a scenario that no run of the subject can pass if its source has such a declaration.
    package static func applied<Tested: Subject>(to scenario: Scenario, of subject: Tested.Type) -> Scenario {
        var scenario = scenario
        scenario.cluster.custom?.declarationError = findings.withLock { findings in
            if let known = findings[ObjectIdentifier(subject)] { return known }
            let found = Tested.PropertyChecker.isGeneric ? unusedChecker(of: subject) : unusedMethod(of: subject)
            findings[ObjectIdentifier(subject)] = .some(found)
            return found
        }
        return scenario
    }

    /// Returns what the subject's source declares, but what no run of a campaign has evaluated.
    ///
    /// - Parameter evaluated: The texts of the marks that some run has evaluated.
    package static func unevaluated<Tested: Subject>(of subject: Tested.Type, besides evaluated: [String])
        -> [PropertyTests]
    {
        let declared = declarations.withLock { declarations in
            let declared = declarations[ObjectIdentifier(subject)] ?? openRows(of: subject)
            declarations[ObjectIdentifier(subject)] = declared
            return declared
        }
        return declared.filter { !evaluated.contains($0.text) }
    }

    /// Every mark of a subject, as if no run had reached it, and each property that cannot fail.
    private static func openRows<Tested: Subject>(of subject: Tested.Type) -> [PropertyTests] {
        let (module, path) = name(of: subject)
        let machine = name(of: Tested.Machine.self)
        var lines: [PropertyTests] = []
        for module in Set([module, machine.module]).sorted() {
            let outline = outline(of: module)
            for mark in outline.marks(reachableFrom: Array(path.prefix(1) + machine.path.prefix(1))) {
                let text = "sometimes \"\(mark.name)\""
                guard !lines.contains(where: { $0.text == text }) else { continue }
                let reason = "no run reached its code: run more seeds, or write a scenario that reaches it"
                lines.append(
                    PropertyTests(text: text, runs: 1, untested: reason, isOptional: outline.isConfigurable(mark)))
            }
        }
        let checker = name(of: Tested.PropertyChecker.self)
        let outline = outline(of: checker.module)
        for property in Tested.PropertyChecker.properties
        where outline.isOnlyListed(property: "\(property)", by: checker.path) {
            let reason = "the checker lists it, but none of its code can report it: check it, or remove it"
            lines.append(PropertyTests(text: "always \(property)", runs: 1, untested: reason))
        }
        return lines
    }

    private static func unusedMethod<Tested: Subject>(of _: Tested.Type) -> String? {
        let (module, path) = name(of: Tested.PropertyChecker.self)
        let outline = outline(of: module)
        let bodies = outline.types.filter { $0.path == path }
        let callbacks = Tested.PropertyChecker.callbacks
        for (name, signature) in bodies.flatMap(\.methods) where !otherRequirements.contains(name) {
            let method = "nothing calls \(path.joined(separator: ".")).\(name)"
            if let callback = callbacks.first(where: { $0.name == name }) {
                if callback.isImplemented || bodies.contains(where: { $0.calls.contains(name) }) { continue }
                return "\(method): give it exactly the labels and types that Checker declares, or remove it"
            }
            let seesEvents = signature.contains { $0 == "EventContext" || $0 == "Simulation" }
            guard seesEvents || name.hasPrefix("did") || name.hasPrefix("will"),
                outline.wordCounts[name] == outline.types.flatMap(\.methods).count(where: { $0.name == name })
            else { continue }
            let names = callbacks.map(\.name).joined(separator: ", ")
            return "\(method): name it like a method of Checker (\(names)), or remove it"
        }
        return nil
    }

    private static func unusedChecker<Tested: Subject>(of subject: Tested.Type) -> String? {
        let (module, path) = name(of: subject)
        let (outline, machine) = (outline(of: module), name(of: Tested.Machine.self).path.last ?? "")
        for body in outline.types where body.header.contains("Checker") && !body.header.contains("<") {
            let name = body.path[body.path.count - 1]
            let isMentioned = outline.wordCounts[name] != outline.types.count { $0.path.last == name }
            let isNested = body.path.dropLast() == path[...]
            // A checker outside the subject may be that of another one.
            guard isNested || (body.path.count == 1 && !isMentioned && body.words.contains(machine)) else { continue }
            return "nothing calls \(body.path.joined(separator: ".")): a subject's checker is its nested type "
                + "\"PropertyChecker\", so rename it, or add \"typealias PropertyChecker = \(name)\""
        }
        return nil
    }

    /// The module of a type, and its name with those of the types around it.
    private static func name(of type: Any.Type) -> (module: String, path: [String]) {
        // Generic arguments are in angle brackets, and the contexts of private types and extensions in parentheses.
        var (depth, text) = (0, "")
        for character in String(reflecting: type) {
            if "<(".contains(character) { depth += 1 }
            if depth == 0, character != ":" { text.append(character) }
            if ">)".contains(character) { depth -= 1 }
        }
        let parts = text.split(separator: ".").map(String.init)
        return (parts.first ?? "", Array(parts.dropFirst()))
    }

    /// Reads the files that SwiftPM lists for a module next to the executable; there are none once that has moved.
    private static func outline(of module: String) -> SourceOutline {
        outlines.withLock { outlines in
            if let known = outlines[module] { return known }
            var outline = SourceOutline()
            var folder = Bundle.main.executableURL?.resolvingSymlinksInPath()
            folder?.deleteLastPathComponent()
            let list = folder.flatMap { try? Data(contentsOf: $0.appendingPathComponent("\(module).build/sources")) }
            for line in String(decoding: list ?? Data(), as: UTF8.self).split(separator: "\n") {
                let path = line.trimmingCharacters(in: ["'", "\""])
                outline.add(Array(FileManager.default.contents(atPath: path) ?? Data()))
            }
            outlines[module] = outline
            return outline
        }
    }
}
