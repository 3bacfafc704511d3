import MeshCore
import MeshPortable
import Scenarios
import Simulator

/// Checks what the operators and the applications of channel hosts see.
struct ChannelHostChecker: OutputChecker, InputChecker {
    typealias Machine = SimulatedChannelHost

    static var noFork: Property { Property("host-no-fork", "no node reuses the numbers of its lost edits") }
    static var trueWarnings: Property {
        Property("host-true-warnings", "no node warns of withdrawn edits that then return")
    }
    static var whole: Property {
        Property("host-whole", "after a fault-free period all members are healthy and have every edit that two had")
    }

    static var conditionalProperties: [Property] { properties }
    static var properties: [Property] { [noFork, trueWarnings] }
    static var eventualProperties: [Property] { [whole] }

    private(set) var violations: [Violation] = []
    /// The appends that another node has confirmed.
    private var confirmed: SortedMap<UInt64, Evidence> = SortedMap()
    /// The appends to the closed channel.
    private var closed: SortedSet<UInt64> = []
    private var nodes: SortedSet<NodeID> = []

    init() {}

    mutating func willStep(
        _ input: borrowing Input<Machine>, at node: NodeID, in simulation: borrowing Simulation<Machine>
    ) {
        nodes.insert(node)
        if case .command(let command) = copy input, command.isClosed { closed.insert(command.number) }
    }

    mutating func didOutput(_ output: Machine.Output, _ context: EventContext) {
        switch output {
        case .answered(let number, let isSuccess):
            if isSuccess { confirmed[number] = context.evidence("confirms #\(number)") }
        case .forked: report(Self.noFork, "has found two histories of one author", context)
        case .retractedWarning: report(Self.trueWarnings, "has ended its warning of withdrawn edits", context)
        }
    }

    private mutating func report(_ property: Property, _ text: String, _ context: EventContext) {
        guard !violations.contains(where: { $0.property == property }) else { return }
        violations.append(Violation(property, "\(context.node) \(text)", evidence: [context.evidence(text)]))
    }

    func violation(of property: Property, atEndOf simulation: borrowing Simulation<Machine>) -> Violation? {
        for isClosed in [false, true] {
            var model: [Bytes]?
            for node in nodes where simulation.status(of: node) == .running {
                let machine = simulation[node]
                guard let channel = machine.host?[isClosed ? machine.closedName : Machine.openName] else { continue }
                if let problem = channel.problem ?? channel.syncProblem {
                    return Violation(property, "on \(node), \(problem)", evidence: [])
                }
                let entries = channel.machine.content(of: "s")?.log.entries.map { $0.value } ?? []
                guard entries == model ?? entries else {
                    return Violation(property, "\(node) has other entries in \(channel.name)", evidence: [])
                }
                model = entries
            }
            for (number, evidence) in confirmed where closed.contains(number) == isClosed {
                // A demotion may withdraw the edits of the last node.
                if model?.contains(Bytes("\(number)")) == true || isClosed && evidence.node == nodes.last { continue }
                return Violation(property, "#\(number) of \(evidence.node) is lost", evidence: [evidence])
            }
        }
        return nil
    }

    func untestedReason(for property: Property) -> UntestedReason? {
        guard confirmed.isEmpty else { return nil }
        return UntestedReason(reason: "no edit was confirmed", advice: "add a workload")
    }
}
