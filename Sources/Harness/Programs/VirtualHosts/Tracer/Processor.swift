import CTracer

/// What `cpuid` tells programs: the real processor, without its sources of randomness and the number of its core.
struct Processor {
    private static let setCPUID: Int = 0x1012
    /// The arguments of `arch_prctl` after which `cpuid` raises a signal, until the next `exec`.
    static let trapping: [Int] = [setCPUID, 0]

    /// Whether this processor can do that.
    let canTrap: Bool
    /// By leaf and subleaf; in a virtual machine, the real instruction costs more than a stop.
    private var answers: [Int: [UInt32]] = [:]

    /// The tracer traps too, so that the processor need not change its mode at every stop.
    init() { canTrap = system(.arch_prctl, Self.setCPUID, 0) == 0 }

    /// Returns `eax`, `ebx`, `ecx` and `edx`.
    mutating func identify(leaf: Int, subleaf: Int) -> [UInt32] {
        let key: Int = leaf << 32 | subleaf
        if let answer = answers[key] { return answer }
        var answer: [UInt32] = [0, 0, 0, 0]
        system(.arch_prctl, Self.setCPUID, 1)
        _ = answer.updating { mesh_cpuid(leaf, subleaf, $0) }
        system(.arch_prctl, Self.setCPUID, 0)
        let (eax, ebx, ecx, edx) = (0, 1, 2, 3)
        let (rdrand, rdseed, rdpid, coreNumber): (UInt32, UInt32, UInt32, UInt32) = (
            1 << 30, 1 << 18, 1 << 22, 0xff << 24
        )
        // A transaction in memory aborts whenever an interrupt comes.
        let transactions: UInt32 = 1 << 4 | 1 << 11
        switch Leaf(rawValue: leaf) {
        case .features?: (answer[ebx], answer[ecx]) = (answer[ebx] & ~coreNumber, answer[ecx] & ~rdrand)
        case .laterFeatures? where subleaf == 0:
            (answer[ebx], answer[ecx]) = (answer[ebx] & ~rdseed & ~transactions, answer[ecx] & ~rdpid)
        case .topology?, .laterTopology?, .amdLaterTopology?: answer[edx] = 0
        case .amdTopology?: (answer[eax], answer[ebx], answer[ecx]) = (0, answer[ebx] & ~0xff, 0)
        case .laterFeatures?, nil: break
        }
        answers[key] = answer
        return answer
    }

    private enum Leaf: Int {
        case features = 1
        case laterFeatures = 7
        case topology = 0xb
        case laterTopology = 0x1f
        case amdTopology = 0x8000_001e
        case amdLaterTopology = 0x8000_0026
    }
}

/// The instructions that raise a signal in programs, and that the tracer performs.
extension Tracer {
    /// Performs `cpuid`, which takes no time, since programs ask each kind of processor other questions.
    func emulateIdentification(_ thread: TracedThread) -> Bool {
        guard processor.canTrap, thread.read(thread[.rip], 2) == [0x0f, 0xa2] else { return false }
        let answer: [UInt32] = processor.identify(leaf: thread[.rax] & 0xffff_ffff, subleaf: thread[.rcx] & 0xffff_ffff)
        for (register, value) in zip([TracedThread.Register.rax, .rbx, .rcx, .rdx], answer) {
            thread[register] = Int(value)
        }
        thread[.rip] += 2
        return true
    }

    /// Performs `rdtsc` or `rdtscp`, with a counter of 1 GHz.
    func emulateTimeStampCounter(_ thread: TracedThread) -> Bool {
        let code = thread.read(thread[.rip], 3)
        let length = code.starts(with: [0x0f, 0x31]) ? 2 : code == [0x0f, 0x01, 0xf9] ? 3 : 0
        guard length > 0 else { return false }
        clock.now += Time.microsecond
        thread[.rax] = clock.uptime & 0xffff_ffff
        thread[.rdx] = clock.uptime >> 32
        if length == 3 { thread[.rcx] = 0 }
        thread[.rip] += length
        return true
    }

    /// Warns of a new program that imports the commonest user of `rdseed`, where that instruction cannot be hidden.
    func warnOfRandomDevice(in thread: TracedThread) {
        guard let file = Descriptor(opening: "/proc/\(thread.id)/exe"), let id = file.status?.id,
            searchedPrograms.insert(id).inserted, FunctionTable.imports("random_device", in: file)
        else { return }
        reportLeak("uses std::random_device, and this processor cannot hide rdrand and rdseed", by: thread)
    }
}
