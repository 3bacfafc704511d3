/// The threads of one run, and the code that each was seen to execute.
package struct Profile: Sendable {
    struct Thread: Sendable {
        let number: Int
        /// How many calls it had made before it first had company, and in the end.
        var callsAlone: Int = 0
        var calls: Int = 0
        var isAlone: Bool = true
        /// By the raw value of their origin.
        var samples: [[CodeSample]] = CodeSample.Origin.allCases.map { _ in [] }
        var callSamples: [CodeSample] = []

        subscript(origin: CodeSample.Origin) -> [CodeSample] { samples[Int(origin.rawValue)] }
    }

    struct Process: Sendable {
        let program: String
        let number: Int
        var threads: [Thread] = []
    }

    /// The compilers, build tools and test runners that are programs of their own; a delay there tests nothing.
    static let tools: Set<Substring> = Set(
        """
        ar as asm buildid cargo cc cc1 cc1plus cgo clang clang__ cmake collect2 compile ctest c__ gcc gmake go g__ \
        javac ld ld.gold ld.lld link make ninja rust-lld rustc rustdoc rustup swift swift-build swift-driver \
        swift-frontend swift-test swiftc test2json vet
        """.split(separator: " "))

    /// Runtimes start other threads with another number.
    let processorCount: Int
    /// The virtual nanoseconds that the run took.
    package var duration: Int = 0
    /// In the order of their first samples.
    private(set) var processes: [Process] = []

    /// Those that are no tools, unless all are.
    var testedProcesses: [Process] {
        let tested: [Process] = processes.filter { !Self.tools.contains($0.program[...]) }
        return tested.isEmpty ? processes : tested
    }

    package init(processorCount: Int) { self.processorCount = processorCount }

    package mutating func add(_ sample: CodeSample) {
        let known: Int? = processes.lastIndex { $0.number == sample.process && $0.program == sample.program }
        if known == nil { processes.append(Process(program: sample.program, number: sample.process)) }
        let process: Int = known ?? processes.count - 1
        let found: Int? = processes[process].threads.lastIndex { $0.number == sample.thread }
        if found == nil { processes[process].threads.append(Thread(number: sample.thread)) }
        processes[process].threads[found ?? processes[process].threads.count - 1].add(sample)
    }
}

extension Profile.Thread {
    fileprivate mutating func add(_ sample: CodeSample) {
        // The start of an interpreter would drown what follows.
        if isAlone, !sample.isAlone { (isAlone, callsAlone, samples) = (false, calls, [samples[0], [], []]) }
        calls = max(calls, sample.calls)
        if sample.address == 0 {
            callSamples.append(sample)
        } else {
            samples[Int(sample.origin.rawValue)].append(sample)
        }
    }
}
