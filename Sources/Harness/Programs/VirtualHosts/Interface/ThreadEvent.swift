package import MeshCore

/// What a host reports about its threads.
package enum ThreadEvent: Sendable {
    /// The preemption has taken place.
    case preempted(Preemption, ThreadReport)
    /// A thread has reached the spin limit, and now gets time slices; with them from the start, the run would repeat.
    case loops(Preemption)
    /// A thread has computed for long while others could have run; this preemption would have let them.
    case computes(Preemption)
    /// A thread of a scenario is in a loop that nothing else on its host can end, as the text says.
    case hangs(String)
    case sample(CodeSample)
    /// Nothing but timers has run for long; it is certain to stay so if some threads wait for each other.
    case stalled(isCertain: Bool)
    /// One answer to ``HostAction/describeThreads``.
    case described(ThreadReport)
    /// The runtime of this process was asked to print its stacks.
    case dumps(process: Int)
}

/// A thread, and where it is.
package struct ThreadReport: Sendable {
    /// The ids by which the host's programs know it and its process.
    package var id: Int
    package var processID: Int
    /// Such as `thread 2 of server "worker"`.
    package var title: String
    /// What it waits for; empty if it can run.
    package var activity: String = ""
    package var time: Int
    /// The file with its next instruction, and the offset there; for compiled code in memory, only the address.
    package var file: String
    package var offset: Int
}

/// An instruction that a thread has probably executed, after so many calls.
package struct CodeSample: Hashable, Sendable {
    enum Origin: UInt8, CaseIterable {
        /// See ``FunctionTable``.
        case function
        /// An executable without symbols, or what its JIT compiler has made.
        case interpreter
        case library
    }

    var program: String
    var process: Int
    var thread: Int
    var calls: Int
    /// 0 if the sample only tells of the calls.
    var address: Int
    var origin: Origin
    /// Whether the program has started no other thread yet.
    var isAlone: Bool
}

extension ThreadEvent: WireCodable {
    package func encode(into writer: inout WireWriter) {
        switch self {
        case .preempted(let preemption, let report):
            writer.byte(0)
            preemption.encode(into: &writer)
            report.encode(into: &writer)
        case .loops(let preemption):
            writer.byte(1)
            preemption.encode(into: &writer)
        case .sample(let sample):
            writer.tag(2, text: sample.program)
            for number in [sample.process, sample.thread, sample.calls, sample.address] { writer.integer(number) }
            writer.byte(sample.origin.rawValue)
            writer.flag(sample.isAlone)
        case .stalled(let isCertain): writer.tag(3, isCertain ? 1 : 0)
        case .described(let report):
            writer.byte(4)
            report.encode(into: &writer)
        case .dumps(let process): writer.tag(5, process)
        case .hangs(let text): writer.tag(7, text: text)
        case .computes(let preemption):
            writer.byte(6)
            preemption.encode(into: &writer)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 0: self = try .preempted(Preemption(from: &reader), ThreadReport(from: &reader))
        case 1: self = .loops(try Preemption(from: &reader))
        case 2:
            self = try .sample(
                CodeSample(
                    program: reader.text(), process: reader.integer(), thread: reader.integer(),
                    calls: reader.integer(), address: reader.integer(), origin: reader.choice(), isAlone: reader.flag())
            )
        case 3: self = .stalled(isCertain: try reader.integer() == 1)
        case 4: self = .described(try ThreadReport(from: &reader))
        case 5: self = .dumps(process: try reader.integer())
        case 7: self = .hangs(try reader.text())
        case _: self = .computes(try Preemption(from: &reader))
        }
    }
}

extension ThreadReport: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for number in [id, processID] { writer.integer(number) }
        for text in [title, activity] { writer.text(text) }
        writer.integer(time)
        writer.text(file)
        writer.integer(offset)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        try self.init(
            id: reader.integer(), processID: reader.integer(), title: reader.text(), activity: reader.text(),
            time: reader.integer(), file: reader.text(), offset: reader.integer())
    }
}
