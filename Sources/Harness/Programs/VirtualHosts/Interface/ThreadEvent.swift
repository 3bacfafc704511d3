package import MeshCore

/// What a host reports about its threads.
package enum ThreadEvent: Sendable {
    /// The preemption has taken place.
    case preempted(Preemption, ThreadReport)
    /// A wait has ended by its timeout during a preemption.
    case timedOut(Timeout)
    /// Programs have computed for so long that a slower machine might ask for a counter.
    case computes
    /// A loop needs this counter; if that is urgent, it has got it in the middle of the step.
    case needsCounter(Counter, isUrgent: Bool)
    /// A thread has computed beyond the spin limit, nothing has ended its loop, and it runs no more.
    case endless(ThreadReport)
    case sample(CodeSample)
    /// Nothing but timers has run for long; it is certain to stay so if some threads wait for each other.
    case stalled(isCertain: Bool)
    /// One answer to ``HostAction/describeThreads``.
    case described(ThreadReport)
    /// The runtime of this process was asked to print its stacks.
    case dumps(process: Int)
}

/// A wait that has ended before a preempted thread could go on.
package struct Timeout: Sendable {
    /// That of the waiting thread; see ``ThreadReport/title``.
    package var title: String
    /// In nanoseconds: how long it has waited, and for how much longer the other thread was preempted.
    package var length: Int
    package var excess: Int
}

/// A thread, and where it is.
package struct ThreadReport: Sendable {
    /// The ids by which the host's programs know it and its process.
    package var id: Int
    package var processID: Int
    /// See ``Preemption/thread``.
    package var number: Int
    /// Whether its process has started no other thread.
    package var isAlone: Bool
    /// Such as `thread 2 of server "worker"`.
    package var title: String
    /// What it waits for; empty if it can run.
    package var activity: String = ""
    package var time: Int
    /// How many calls it has made.
    package var calls: Int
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
    var time: Int
    /// For a call: the nanoseconds for which it waits at most, and the number of the thread's last send.
    var timeout: Int = 0
    var sends: Int = 0
}

extension ThreadEvent: WireCodable {
    package func encode(into writer: inout WireWriter) {
        switch self {
        case .preempted(let preemption, let report):
            writer.byte(0)
            preemption.encode(into: &writer)
            report.encode(into: &writer)
        case .timedOut(let timeout):
            writer.tag(1, text: timeout.title)
            for number in [timeout.length, timeout.excess] { writer.integer(number) }
        case .sample(let sample):
            writer.tag(2, text: sample.program)
            for number in [sample.process, sample.thread, sample.calls, sample.address] { writer.integer(number) }
            writer.byte(sample.origin.rawValue)
            writer.flag(sample.isAlone)
            for number in [sample.time, sample.timeout, sample.sends] { writer.integer(number) }
        case .stalled(let isCertain): writer.tag(3, isCertain ? 1 : 0)
        case .described(let report):
            writer.byte(4)
            report.encode(into: &writer)
        case .dumps(let process): writer.tag(5, process)
        case .needsCounter(let counter, let isUrgent):
            writer.byte(6)
            counter.encode(into: &writer)
            writer.flag(isUrgent)
        case .endless(let report):
            writer.byte(7)
            report.encode(into: &writer)
        case .computes: writer.byte(8)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 0: self = try .preempted(Preemption(from: &reader), ThreadReport(from: &reader))
        case 1: self = try .timedOut(Timeout(title: reader.text(), length: reader.integer(), excess: reader.integer()))
        case 2:
            self = try .sample(
                CodeSample(
                    program: reader.text(), process: reader.integer(), thread: reader.integer(),
                    calls: reader.integer(), address: reader.integer(), origin: reader.choice(), isAlone: reader.flag(),
                    time: reader.integer(), timeout: reader.integer(), sends: reader.integer()))
        case 3: self = .stalled(isCertain: try reader.integer() == 1)
        case 4: self = .described(try ThreadReport(from: &reader))
        case 5: self = .dumps(process: try reader.integer())
        case 6: self = try .needsCounter(Counter(from: &reader), isUrgent: reader.flag())
        case 7: self = .endless(try ThreadReport(from: &reader))
        case _: self = .computes
        }
    }
}

extension ThreadReport: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for value in [id, processID, number] { writer.integer(value) }
        writer.flag(isAlone)
        for text in [title, activity] { writer.text(text) }
        for value in [time, calls] { writer.integer(value) }
        writer.text(file)
        writer.integer(offset)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        try self.init(
            id: reader.integer(), processID: reader.integer(), number: reader.integer(), isAlone: reader.flag(),
            title: reader.text(),
            activity: reader.text(),
            time: reader.integer(), calls: reader.integer(), file: reader.text(), offset: reader.integer())
    }
}
