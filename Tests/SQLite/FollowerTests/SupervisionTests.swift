import MeshCore
import MeshFollowers
import Testing

@Suite("The application of an attachment")
final class SupervisionTests {
    private var supervision = Supervision()

    private func step(_ role: Supervision.Role?, isStopping: Bool = false, at seconds: Int64 = 0) -> Supervision.Action?
    {
        supervision.step(role: role, isStopping: isStopping, at: .zero + .seconds(1) * seconds)
    }

    @Test("It starts after the first copy, and again in a new role")
    func roles() {
        #expect([step(nil), step(.follower), step(.follower), step(nil)] == [nil, .start(.follower), nil, nil])
        #expect([step(.writer), step(.writer, at: 9), step(.writer, at: 10)] == [.terminate, nil, .kill])
        supervision.noteExit(137, role: .writer, at: .zero)
        #expect(step(.writer, at: 11) == .start(.writer))
    }

    @Test("The writer's attachment ends with it, and with its status", arguments: [Int32(0), 3])
    func writer(code: Int32) {
        #expect(step(.writer) == .start(.writer))
        supervision.noteExit(code, role: .writer, at: .zero)
        #expect(step(.writer) == .finish(code))
    }

    @Test("One that fails on a follower is tried again later, and at once as the writer")
    func follower() {
        #expect(step(.follower) == .start(.follower))
        supervision.noteExit(1, role: .follower, at: .zero)
        #expect([step(.follower), step(.follower, at: 1)] == [nil, .start(.follower)])
        supervision.noteExit(1, role: .follower, at: .zero + .seconds(1))
        #expect([step(.follower, at: 2), step(.writer, at: 2)] == [nil, .start(.writer)])
    }

    @Test("A stop ends it first")
    func stop() {
        #expect([step(.writer), step(.writer, isStopping: true)] == [.start(.writer), .terminate])
        supervision.noteExit(143, role: .writer, at: .zero)
        #expect(step(.writer, isStopping: true) == .finish(0))
    }
}
