import MeshCore
import Simulator

/// The keys `k0`, `k1` and so on of a workload, with their distribution.
struct WorkloadKeys: Sendable {
    let count: Int
    /// The scaled cumulative sums of 1/k for a Zipf distribution; empty for a uniform one.
    private var zipf: [UInt64] = []
    /// The names of the first keys, which operations share.
    private let names: [Bytes]
    /// The key that every operation uses, if it is not chosen at random.
    var fixed: Bytes?

    init(count: Int, isZipf: Bool) {
        self.count = count
        self.names = (0..<min(count, 64)).map { Bytes("k\($0)") }
        guard isZipf else { return }
        var sum: UInt64 = 0
        for key in 1...count {
            sum += 1_000_000_000 / UInt64(UInt(bitPattern: key))
            zipf.append(sum)
        }
    }

    @inline(__always)
    func key(chosenBy bits: UInt64) -> Bytes {
        if let fixed { return fixed }
        let number = number(chosenBy: bits)
        return number < names.count ? names[number] : Bytes("k\(number)")
    }

    @inline(__always)
    private func number(chosenBy bits: UInt64) -> Int {
        guard let total = zipf.last else { return Random.index(below: count, from: bits) }
        let point = Random.number(below: total, from: bits)
        var low = 0
        var high = zipf.count - 1
        while low < high {
            let middle = (low + high) >> 1
            if zipf[middle] <= point { low = middle + 1 } else { high = middle }
        }
        return low
    }
}

extension Bytes {
    /// Creates the value that an operation writes, such as `v0.17`, with dots up to a size.
    init(valueOfWorkload workload: Int, operation: UInt64, paddedTo size: Int) {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(max(size, 16))
        bytes.append(UInt8(ascii: "v"))
        bytes.appendDigits(of: UInt64(workload))
        bytes.append(UInt8(ascii: "."))
        bytes.appendDigits(of: operation)
        if bytes.count < size { bytes += repeatElement(UInt8(ascii: "."), count: size - bytes.count) }
        self.init(bytes)
    }
}

extension [UInt8] {
    fileprivate mutating func appendDigits(of number: UInt64) {
        if number >= 10 { appendDigits(of: number / 10) }
        append(UInt8(ascii: "0") + UInt8(number % 10))
    }
}

extension Random {
    /// Chooses one of several alternatives by their shares; the last one takes the remainder.
    static func weightedIndex(below count: Int, from bits: UInt64, share: (Int) -> Ratio) -> Int {
        var point = Int64(number(below: 1_000_000, from: bits))
        var choice = 0
        while choice < count - 1, point >= share(choice).millionths {
            point -= share(choice).millionths
            choice += 1
        }
        return choice
    }
}

extension Simulation {
    /// Chooses one of the running nodes, without building a list of them.
    @inline(__always)
    func runningNode(chosenBy bits: UInt64) -> NodeID? {
        var count = 0
        for index in 0..<nodeCount where status(of: nodeTable.node(at: index)) == .running { count += 1 }
        guard count > 0 else { return nil }
        var rest = Random.index(below: count, from: bits)
        for index in 0..<nodeCount where status(of: nodeTable.node(at: index)) == .running {
            if rest == 0 { return nodeTable.node(at: index) }
            rest -= 1
        }
        return nil
    }
}
