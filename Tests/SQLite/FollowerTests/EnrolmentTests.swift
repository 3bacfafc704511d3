import MeshCore
import MeshFollowers
import Testing

@Suite("The first role of an attachment")
struct EnrolmentTests {
    /// Returns one whose node has delivered its probe, and the time at which the others have had their chance.
    private func listened(member: UInt64 = 5) throws -> (Enrolment, Instant) {
        var enrolment = Enrolment(member: member, database: 100 + member)
        let probe = enrolment.probe(at: .zero)
        enrolment.receive(try #require(probe), from: NodeID(member), at: .zero)
        return (enrolment, .zero + .seconds(2))
    }

    @Test("It founds nothing before its node delivers messages")
    func deafNode() {
        var enrolment = Enrolment(member: 5, database: 105)
        #expect(enrolment.step(hasTables: true, mayFound: true, at: .zero + .seconds(600)) == .wait(.listening))
    }

    @Test("Of several that start at once, only the one whose entry is first becomes the writer")
    func race() throws {
        var (entry, records): (UInt64?, [RoleRecord]) = (nil, [])
        for member: UInt64 in 1...3 {
            var (enrolment, now) = try listened(member: member)
            #expect(enrolment.step(hasTables: true, mayFound: true, at: now) == .consult(entering: 100 + member))
            entry = entry ?? 100 + member
            enrolment.learn(entry: entry)
            if case .begin(let record, _) = enrolment.step(hasTables: true, mayFound: true, at: now) {
                records.append(record)
            }
        }
        #expect(records.map(\.isWriter) == [true, false, false] && records.map(\.database) == [101, 101, 101])
    }

    @Test("After a lost volume it waits for a member, and never starts empty")
    func lostVolume() throws {
        var (enrolment, now) = try listened()
        enrolment.learn(entry: 77)
        #expect(enrolment.step(hasTables: false, mayFound: true, at: now + .seconds(600)) == .wait(.noMember))
    }

    @Test("It follows a writer that answers, without the store")
    func answer() throws {
        let cluster = try Cluster(seed: 1, size: 1)
        let writer = cluster.machines[0]
        try Application(writer.path).run("PRAGMA page_size = 512; CREATE TABLE notes (text)")
        try cluster.start(writer)
        try writer.replica?.advance(at: .zero)
        var (enrolment, now) = try listened()
        for (content, _) in writer.replica?.outgoing ?? [] { enrolment.receive(content, from: writer.node, at: now) }
        let step = enrolment.step(hasTables: false, mayFound: true, at: now)
        #expect(step == .begin(RoleRecord(member: 5, following: 77), pageSize: 512))
    }

    @Test("It waits while another release uses the name")
    func otherRelease() throws {
        var (enrolment, now) = try listened()
        enrolment.receive([2, 0, 0], from: NodeID(9), at: now)
        #expect(enrolment.step(hasTables: true, mayFound: true, at: now) == .wait(.otherRelease(on: NodeID(9))))
    }
}
