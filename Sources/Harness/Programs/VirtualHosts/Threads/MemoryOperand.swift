/// The memory that an instruction of x86-64 changes without its value passing through a register, as `inc` does.
struct MemoryOperand {
    static let longestInstruction: Int = 15

    /// The positions in `user_regs_struct` of the registers, in the order of their numbers in an instruction.
    private static let registers: [Int] = [10, 11, 12, 5, 19, 4, 13, 14, 9, 8, 7, 6, 3, 2, 1, 0]
    private static let threadBase: Int = 21

    private var address: Int = 0
    private var isRelative: Bool = false

    /// Returns `nil` for any other instruction.
    init?(_ code: [UInt8], register: (_ position: Int) -> Int) {
        var rest: ArraySlice<UInt8> = code[...]
        let (lock, shortOperand, threadSegment): (UInt8, UInt8, UInt8) = (0xf0, 0x66, 0x64)
        while let prefix = rest.first, [lock, shortOperand, threadSegment].contains(prefix) {
            if rest.removeFirst() == threadSegment { address = register(Self.threadBase) }
        }
        let extensions: Int = rest.first.map { $0 >> 4 } == 4 ? Int(rest.removeFirst()) : 0
        guard let operation = rest.popFirst(), let form = rest.popFirst().map(Int.init), form >> 6 != 3,
            Self.changesInPlace(operation, variant: form >> 3 & 7)
        else { return nil }
        var base: Int = form & 7
        isRelative = form >> 6 == 0 && base == 5
        if base == 4, let scaled = rest.popFirst().map(Int.init) {
            let index: Int = scaled >> 3 & 7 | extensions << 2 & 8
            if index != 4 { address &+= register(Self.registers[index]) &<< (scaled >> 6) }
            base = scaled & 7
        }
        let hasBase: Bool = form >> 6 != 0 || base != 5
        if hasBase { address &+= register(Self.registers[base | extensions << 3 & 8]) }
        let displacement: Int = Array(rest).field(at: 0, size: 4)
        if form >> 6 == 1 { address &+= Int(Int8(truncatingIfNeeded: displacement)) }
        if form >> 6 == 2 || !hasBase { address &+= displacement.int32 }
    }

    /// - Parameter next: The address of the following instruction.
    func address(before next: Int) -> Int { isRelative ? address &+ next : address }

    /// Arithmetic, shifts, `neg`, `not`, `inc` and `dec`.
    private static func changesInPlace(_ operation: UInt8, variant: Int) -> Bool {
        switch operation {
        case ..<0x38: operation & 6 == 0
        case 0x80, 0x81, 0x83: variant != 7
        case 0xc0, 0xc1, 0xd0...0xd3: true
        case 0xf6, 0xf7: variant == 2 || variant == 3
        case 0xfe, 0xff: variant < 2
        case _: false
        }
    }
}
