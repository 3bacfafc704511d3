/// The machine code of a ``Counter``.
///
/// A jump replaces some instructions of the program. It leads to a stub that counts down in the ``ClockPage``, traps at
/// 0, and otherwise executes those instructions and jumps back. Each byte of the jump's distance is an invalid
/// instruction, so a thread that enters in the middle traps too, and continues in the stub. A short loop moves as a
/// whole and is unrolled, because counting in memory takes longer than one of its rounds.
///
/// Source: Chamith, Svensson, Dalessandro and Newton, "Instruction Punning", PLDI 2017.
struct CounterStub {
    static let jumpLength: Int = 5
    static let trapInstruction: UInt8 = 0xcc
    /// The bytes that a stub maps; the clock's pages follow them.
    static let size: Int = 2 * Page.size
    /// The distances of a jump, of which those come first that leave room for a growing heap or stack.
    static let distances: [Int] = [0xce, 0x61, 0xd4, 0x60, 0xd6, 0x3f, 0x37, 0x2f, 0x27, 0xea, 0x1f, 0x17, 0x0e].map {
        ($0 << 24 | 0x06_0606).int32
    }
    /// The most bytes that a stub takes from the program.
    static let longestCode: Int = 64
    /// The instructions of an unrolled loop.
    private static let unrolledLength: Int = 96
    /// How far before its entry a stub has the code that traps.
    private static let trapSpace: Int = 16

    let address: Int
    let code: [UInt8]
    let instructions: [Instruction]
    /// Whether the last of those jumps to the first.
    let isLoop: Bool
    /// Where the stub begins; 0 until it has a place.
    private(set) var entry: Int = 0
    /// The address of each instruction in the program and in the stub.
    private(set) var copies: [(original: Int, copy: Int)] = []

    /// Returns `nil` unless the code begins with enough instructions that can move.
    init?(_ code: [UInt8], at address: Int) {
        var (moved, length): ([Instruction], Int) = ([], 0)
        while length < Self.jumpLength {
            // Go fills the space after the last jump of a function with traps.
            let hasLeft: Bool = moved.contains { $0.jump != nil && $0.jump?.condition == nil }
            let isPadding: Bool = hasLeft && code.dropFirst(length).first == Self.trapInstruction
            guard let next = Instruction(isPadding ? [0x90] : code.dropFirst(length)) else { return nil }
            moved.append(next)
            length += next.bytes.count
        }
        let loop: [Instruction]? = Self.loop(in: code.prefix(Self.longestCode)).flatMap {
            $0.count < moved.count ? nil : $0
        }
        (self.address, instructions, isLoop) = (address, loop ?? moved, loop != nil)
        self.code = Array(code.prefix(instructions.reduce(0) { $0 + $1.bytes.count }))
    }

    /// The instructions up to a jump to the first.
    private static func loop(in code: ArraySlice<UInt8>) -> [Instruction]? {
        var (body, length): ([Instruction], Int) = ([], 0)
        while let next = Instruction(code.dropFirst(length)) {
            body.append(next)
            length += next.bytes.count
            if next.jump?.distance == -length { return body }
        }
        return nil
    }

    var range: Range<Int> { address..<address + code.count }
    var pages: Range<Int> {
        let start: Int = (entry - Self.trapSpace) / Page.size * Page.size
        return start..<start + Self.size
    }

    var trapAddress: Int { entry - 1 }
    /// What replaces the program's code.
    var jump: [UInt8] { [0xe9] + [UInt8](entry - address - Self.jumpLength, size: 4) }

    /// Returns the content of ``pages``; `nil` if an operand is out of reach from there.
    mutating func place(at distance: Int) -> [UInt8]? {
        (entry, copies) = (address + Self.jumpLength + distance, [])
        guard entry > Page.size else { return nil }
        var (stub, isInReach): ([UInt8], Bool) = ([], true)
        func emit(_ head: [UInt8], to target: Int, _ tail: [UInt8] = []) {
            let offset: Int = target - (entry + stub.count + head.count + 4 + tail.count)
            isInReach = isInReach && offset == offset.int32
            stub += head + [UInt8](offset, size: 4) + tail
        }
        let count: Int = pages.upperBound + ClockPage.passesOffset
        let (spare, loadLength): (Int, Int) = (count + 8, 7)
        let (store, load): ([UInt8], [UInt8]) = ([0x48, 0x89, 0x0d], [0x48, 0x8b, 0x0d])
        if instructions[0].overwritesFlags {
            // dec [count]; jle trap
            emit([0x48, 0xff, 0x0d], to: count)
            emit([0x0f, 0x8e], to: trapAddress)
        } else {
            // The same in rcx, with lea and jrcxz, which leave the flags alone.
            emit(store, to: spare)
            emit(load, to: count)
            emit([0x48, 0x8d, 0x49, 0xff] + store, to: count)
            stub += [0xe3, UInt8(truncatingIfNeeded: -(1 + loadLength + stub.count + 2))]
            emit(load, to: spare)
        }
        let rounds: Int = isLoop ? max(Self.unrolledLength / instructions.count, 1) : 1
        for round in 1...rounds {
            var next: Int = address
            for instruction in instructions {
                copies.append((next, entry + stub.count))
                let bytes: [UInt8] = instruction.bytes
                next += bytes.count
                if let (condition, _) = instruction.jump, next == range.upperBound, round < rounds {
                    // The opposite condition leaves the loop.
                    if let condition { emit([0x0f, 0x80 | (condition ^ 1)], to: next) }
                } else if let (condition, distance) = instruction.jump {
                    emit(condition.map { [0x0f, 0x80 | $0] } ?? [0xe9], to: next + distance)
                } else if let position = instruction.relativeOperand {
                    let target: Int = next + bytes.field(at: position, size: 4).int32
                    emit(Array(bytes[..<position]), to: target, Array(bytes[(position + 4)...]))
                } else {
                    stub += bytes
                }
            }
        }
        emit([0xe9], to: range.upperBound)
        stub = load + [UInt8](spare - trapAddress, size: 4) + [Self.trapInstruction] + stub
        var content: [UInt8] = [UInt8](repeating: Self.trapInstruction, count: Self.size)
        let start: Int = trapAddress - loadLength - pages.lowerBound
        content.replaceSubrange(start..<start + stub.count, with: stub)
        return isInReach ? content : nil
    }
}
