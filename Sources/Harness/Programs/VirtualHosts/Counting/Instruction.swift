/// An instruction of x86-64 that can run at another address.
///
/// Source: Intel 64 and IA-32 Architectures Software Developer's Manual, volume 2, appendix A.
struct Instruction {
    static let longest: Int = 15

    private(set) var bytes: [UInt8] = []
    /// The position of a displacement from the address of the next instruction, if it reads or writes there.
    private(set) var relativeOperand: Int?
    /// For a jump: the number of its condition, and the distance from the next instruction.
    private(set) var jump: (condition: UInt8?, distance: Int)?
    /// Whether it sets the arithmetic flags without reading them.
    private(set) var overwritesFlags: Bool = false
    /// Whether the runtime of a JIT compiler may rewrite it, as a constant or a `nop`, or decode it after a fault.
    private(set) var concernsRuntime: Bool = false

    private var rest: ArraySlice<UInt8>
    private var hasShortOperand: Bool = false

    /// Returns `nil` for a call, an indirect jump, a system call, and whatever is rare in loops.
    init?(_ code: ArraySlice<UInt8>) {
        // The padding keeps a truncated instruction from reading past the end.
        rest = code.prefix(Self.longest) + [UInt8](zeros: Self.longest)
        while [0x66, 0xf0, 0xf2, 0xf3, 0x2e, 0x3e, 0x64, 0x65].contains(rest.first) {
            if take() == 0x66 { hasShortOperand = true }
        }
        let isWide: Bool = rest.first.map { $0 >> 4 } == 4 && take() & 8 != 0
        if isWide { hasShortOperand = false }
        guard decode(take(), isWide: isWide), bytes.count <= min(code.count, Self.longest) else { return nil }
    }

    @discardableResult
    private mutating func take(_ count: Int = 1) -> UInt8 {
        bytes += rest.prefix(count)
        rest = rest.dropFirst(count)
        return bytes.last ?? 0
    }

    private mutating func decode(_ operation: UInt8, isWide: Bool) -> Bool {
        let variant: UInt8 = (rest.first ?? 0) >> 3 & 7
        let (word, usesCarry): (Int, ClosedRange<UInt8>) = (hasShortOperand ? 2 : 4, 2...3)
        switch operation {
        case 0x0f: return decodeExtended(map: 1)
        case 0xc5:
            take()
            return decodeExtended(map: 1)
        case 0xc4, 0x62:
            let map: UInt8 = take() & 7
            take(operation == 0xc4 ? 1 : 2)
            return decodeExtended(map: map)
        case ..<0x40 where operation & 7 < 6:
            overwritesFlags = !usesCarry.contains(operation >> 3)
            if operation & 7 < 4 { takeOperand() } else { takeConstant(operation & 1 == 0 ? 1 : word) }
        case 0x80, 0x81, 0x83:
            overwritesFlags = !usesCarry.contains(variant)
            takeOperand(constant: operation == 0x81 ? word : 1)
        case 0x84, 0x85:
            (overwritesFlags, concernsRuntime) = (true, (rest.first ?? 0) >> 6 != 3)
            takeOperand()
        case 0xf6 where variant == 0, 0xf7 where variant == 0:
            overwritesFlags = true
            takeOperand(constant: operation == 0xf6 ? 1 : word)
        case 0xf6 where variant > 1, 0xf7 where variant > 1:
            concernsRuntime = variant >= 6
            takeOperand()
        case 0x63, 0x86...0x8b, 0x8d, 0xd0...0xd3, 0xd8...0xdf: takeOperand()
        case 0xfe where variant < 2, 0xff where variant < 2: takeOperand()
        case 0x6b, 0xc0, 0xc1: takeOperand(constant: 1)
        case 0x69: takeOperand(constant: word)
        case 0xc6 where variant == 0: takeOperand(constant: 1)
        case 0xc7 where variant == 0: takeOperand(constant: word)
        case 0xa8, 0xb0...0xb7: takeConstant(1)
        case 0xa9: takeConstant(word)
        case 0xb8...0xbf: takeConstant(isWide ? 8 : word)
        case 0x70...0x7f: takeJump(if: operation & 15, size: 1)
        case 0xeb, 0xe9: takeJump(if: nil, size: operation == 0xeb ? 1 : 4)
        case 0x50...0x5f, 0x90, 0x98, 0x99, 0xc3: break
        case _: return false
        }
        return true
    }

    /// The instructions after the byte 0x0f, or after a prefix of AVX that names their table.
    private mutating func decodeExtended(map: UInt8) -> Bool {
        switch (map, take()) {
        case (1, 0x38): return decodeExtended(map: 2)
        case (1, 0x3a): return decodeExtended(map: 3)
        case (1, let operation) where operation >> 4 == 8: takeJump(if: operation & 15, size: 4)
        case (1, 0x1e), (1, 0x1f):
            concernsRuntime = true
            takeOperand()
        case (1, 0x10...0x18), (1, 0x28...0x2f), (1, 0x40...0x6f), (1, 0x74...0x76), (1, 0x7e...0x7f), (1, 0x90...0x9f),
            (1, 0xa3), (1, 0xaf...0xb1), (1, 0xb6...0xb8), (1, 0xbc...0xc1), (1, 0xd0...0xfe), (2, _):
            takeOperand()
        case (1, 0x70...0x73), (1, 0xba), (1, 0xc2), (1, 0xc4...0xc6), (3, _): takeOperand(constant: 1)
        case _: return false
        }
        return true
    }

    /// Takes the bytes ModR/M and SIB, and a displacement.
    private mutating func takeOperand(constant: Int = 0) {
        let form: UInt8 = take()
        let (mode, hasIndex) = (form >> 6, form >> 6 != 3 && form & 7 == 4)
        let lacksBase: Bool = (hasIndex ? take() : form) & 7 == 5 && mode == 0
        if lacksBase, !hasIndex { (relativeOperand, concernsRuntime) = (bytes.count, true) }
        take(mode == 1 ? 1 : mode == 2 || lacksBase ? 4 : 0)
        takeConstant(constant)
    }

    private mutating func takeConstant(_ size: Int) {
        if size > 0 { concernsRuntime = true }
        take(size)
    }

    private mutating func takeJump(if condition: UInt8?, size: Int) {
        let distance: Int = Array(rest.prefix(size)).field(at: 0, size: size)
        jump = (condition, size == 1 ? Int(Int8(truncatingIfNeeded: distance)) : distance.int32)
        if size == 4, condition == nil { concernsRuntime = true }
        take(size)
    }
}
