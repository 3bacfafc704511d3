import MeshCore
import MeshRuntime
import Testing

@Suite("The admission of new data")
struct SpaceBudgetTests {
    private let nodes = (1...4).map { NodeID(UInt64($0)) }

    private func budget(faulty: Int = 0) -> SpaceBudget {
        var budget = SpaceBudget(id: nodes[0])
        budget.note(reachable: Array(nodes[1...]), voters: nodes, faulty: faulty)
        return budget
    }

    @Test("A large disk with gigabytes free limits nothing, whatever its percentage")
    func large() {
        var budget = budget()
        let disk = DiskSpace(size: 1 << 44, free: 8 << 30, segment: 64 << 20, snapshots: 1 << 30)
        let messages = budget.note(disk, at: .zero)
        #expect(messages.isEmpty && !budget.isLimited && !disk.isTight)
    }

    @Test("Writes stop while the store can still be compacted", arguments: [100_000, 1_000_000, 8_000_000])
    func fills(size: Int) {
        var (budget, data) = (budget(), Int64(0))
        while data < 64 << 20 {
            let snapshots = DiskSpace.snapshotBytes(ofStoreLog: data, replaced: 0)
            let disk = DiskSpace(size: 64 << 20, free: 64 << 20 - data, segment: 1 << 20, snapshots: snapshots)
            #expect(disk.fits(3 * data))
            _ = budget.note(disk, at: .zero)
            guard budget.admit(Int64(size)) == nil else { break }
            budget.finish(Int64(size))
            data += Int64(size)
        }
        #expect(data >= 8_000_000)
    }

    @Test("Only an answer that follows the writes frees the room of a slow voter")
    func slowVoter() {
        var budget = budget()
        budget.receive(.report(room: 100, measured: 0), from: nodes[1])
        #expect(budget.admit(100) == nil)
        #expect(budget.admit(1) == .busy)
        budget.finish(100)
        let messages = budget.note(nil, at: .zero + .seconds(3_600))
        #expect(messages.map { SpaceMessage($0.message.content) } == [.question(written: 100)])
        budget.receive(.report(room: 90, measured: 0), from: nodes[1])
        #expect(budget.admit(1) == .busy)
        budget.receive(.report(room: 90, measured: 100), from: nodes[1])
        #expect(budget.admit(1) == nil)
    }

    @Test("A full voter stops the writes while it runs, unless it may be lying", arguments: [0, 1])
    func fullVoter(faulty: Int) {
        var budget = budget(faulty: faulty)
        budget.receive(.report(room: 0, measured: 0), from: nodes[1])
        #expect(budget.admit(1) == (faulty == 0 ? .noRoom(on: nodes[1]) : nil))
        budget.receive(.report(room: 0, measured: 0), from: nodes[2])
        #expect(budget.admit(1) == .noRoom(on: nodes[1]))
        budget.note(reachable: [nodes[3]], voters: nodes, faulty: faulty)
        #expect(budget.alarms.isEmpty)
    }
}
