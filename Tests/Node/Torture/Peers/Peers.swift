import Foundation
import MeshCore
import MeshRuntime

/// Sends hostile input to a node that this process starts, while an honest peer continuously sends it requests.
///
/// The node must refuse and count each bad input for the right reason, keep responding, and use bounded memory.
enum Peers {
    static let help = """
        torture peers [--count N]
            starts a node, sends it N bad inputs (20,000) and checks that it keeps responding
        """

    static func run(_ options: inout Options) throws -> Bool {
        let count = Int(clamping: max(1, options.number("--count", or: 20_000)))
        options.finish()
        let memoryLimitKiB = 96 * 1_024
        let (node, other, honestKey, trustedKey, revokedKey) = (
            Identity(), Identity(), Identity(), Identity(), Identity()
        )
        let trusted = [honestKey, trustedKey].map { Contact(key: $0.publicKey, address: nil) }
        let target = try NodeUnderTest(node, trusting: trusted, revoking: revokedKey.publicKey)
        let honest = HonestPeer(honestKey, of: target.contact)
        honest.wait(for: 10)

        let now = SystemClock.now.wall
        let token = JoinToken(by: node, for: .seconds(86_400), at: now)
        let context = AttackContext(
            port: target.contact.address?.port ?? 0, unknownKey: try TLSContext(Identity()),
            trustedKey: try TLSContext(trustedKey), revokedKey: try TLSContext(revokedKey),
            expiredToken: JoinToken(by: node, for: .seconds(60), at: now - .seconds(120)).bytes, usedToken: token.bytes,
            foreignToken: JoinToken(by: other, for: .seconds(60), at: now).bytes)
        // The token's rightful owner uses it first.
        if let link = HostileLink(to: context.port, try TLSContext(Identity())), link.secure() {
            _ = link.sendHello(token: token.bytes)
        }

        let memoryBefore = Memory.peakKiB
        let started = SystemClock.now.elapsed
        var failures: [String] = []
        var done = 0

        /// Prints a result line, and records a failure if fewer inputs were refused than were sent.
        func report(_ name: String, _ sent: Int, _ refused: UInt64, _ reason: Refusal, since begin: Instant) {
            let seconds = Double((SystemClock.now.elapsed - begin).nanoseconds) / 1e9
            let text = "\(sent) × \(name)".padding(toLength: 48, withPad: " ", startingAt: 0)
            print("\(text) refused \(refused): \(reason), \(String(format: "%.1f", seconds)) s")
            done += sent
            if refused < UInt64(sent) {
                failures.append("\(name): \(UInt64(sent) - refused) of \(sent) were not refused")
            }
        }

        for attack in Attack.all {
            let times = max(1, count * attack.share / 1_000)
            let (before, begin) = (target.counters[attack.reason], SystemClock.now.elapsed)
            var wrong = 0
            for round in 0..<times where attack.run(context, round) != attack.reason { wrong += 1 }
            Thread.sleep(forTimeInterval: 0.05)
            report(attack.name, times, target.counters[attack.reason] - before, attack.reason, since: begin)
            if wrong > 0 { failures.append("\(attack.name): \(wrong) times the node gave another reason") }
        }

        let silent = IdleConnectionFlood.run(max(100, count / 50), context)
        Thread.sleep(forTimeInterval: 0.05)
        print("\(silent) idle connections: \(target.counters[.busyAddress]) were evicted")
        done += silent

        let rest = max(1, (count - done + 2) / 3)
        let before = target.counters
        let datagramBegin = SystemClock.now.elapsed
        for (reason, sent) in DatagramFlood(context).run(rest, against: target) {
            Thread.sleep(forTimeInterval: 0.05)
            // The sleep lets the last few datagrams arrive.
            report("datagram", Int(sent), target.counters[reason] - before[reason], reason, since: datagramBegin)
        }

        let latencies = honest.stop()
        target.stop()
        let seconds = Double((SystemClock.now.elapsed - started).nanoseconds) / 1e9
        let grown = Memory.peakKiB - memoryBefore
        let (median, p99, worst) = (
            latencies[latencies.count / 2], latencies[latencies.count * 99 / 100], latencies[latencies.count - 1]
        )
        print("\(done) bad inputs in \(Int(seconds)) s; meanwhile \(latencies.count) requests were answered,")
        print("half of them within \(median), 99 % within \(p99), all within \(worst); memory grew by \(grown) KiB")
        if grown > memoryLimitKiB { failures.append("memory grew by more than \(memoryLimitKiB) KiB") }
        if worst > .seconds(5) { failures.append("an honest request waited for more than 5 s") }
        for failure in failures { print("FAILED: \(failure)") }
        return failures.isEmpty
    }
}
