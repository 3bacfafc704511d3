import Arguments
import Glibc
import MeshCore
import MeshRuntime

let usage = """
    Compares links between real nodes with a bare socket, using one thread for each end.

      transport-bench [--quick]

      --quick  a smoke test with a twentieth of the messages
    """

var arguments = Arguments(usage: usage)
let isQuick = arguments.flag("--quick")
arguments.finish()
let now = { SystemClock.now.elapsed }

func show(_ name: String, _ value: String) {
    print(name + String(repeating: " ", count: max(1, 44 - name.utf8.count)) + value)
}

func rate(_ count: Int, since start: Instant) -> Double {
    Double(count) * 1e9 / Double((now() - start).nanoseconds)
}

/// Formats the CPU time of both ends per message, which is unaffected by other load.
func cost(_ count: Int, since start: clock_t) -> String {
    let nanoseconds = Double(clock() - start) * 1e9 / Double(CLOCKS_PER_SEC) / Double(count)
    return "\(Interval(nanoseconds: Int64(nanoseconds))) of CPU time each"
}

/// Measures throughput, with one end sending as fast as the other receives.
func stream(_ size: Int, count: Int) throws {
    let pair = NodePair()
    var sender = try pair.sender()
    let box = TransportBox(try pair.receiver(of: sender.address))
    let other = BackgroundJob {
        var receiver = box.take()
        var events: [TransportEvent] = []
        var received = 0
        while received < count {
            receiver.wait(until: nil, into: &events)
            for case .received in events { received += 1 }
            events.removeAll(keepingCapacity: true)
        }
    }
    var events: [TransportEvent] = []
    while events.isEmpty { sender.wait(until: nil, into: &events) }
    let peer = pair.second.publicKey.id
    let text = message(1, size)
    let (start, startCost) = (now(), clock())
    for number in 1...count {
        sender.send(text, to: peer)
        // Like a node, flush the messages of one loop iteration together.
        if number % 64 == 0 || number == count { sender.wait(until: .zero, into: &events) }
        while sender.waitingBytes(for: peer) > 8 << 20 { sender.wait(until: now() + .milliseconds(1), into: &events) }
    }
    // Bytes that are encrypted but not yet written do not count as waiting, so the sender runs until all have arrived.
    other.wait { sender.wait(until: now() + .milliseconds(1), into: &events) }
    let perSecond = rate(count, since: start)
    let volume = Int(perSecond * Double(size) / 1e6)
    show("messages of \(size) B", "\(Int(perSecond))/s, \(volume) MB/s, \(cost(count, since: startCost))")
}

/// Measures the throughput of a bare socket with writes of `size` bytes.
func bareStream(_ size: Int, count: Int) {
    let (client, server) = bareSockets()
    let other = BackgroundJob {
        var buffer = [UInt8](repeating: 0, count: 64 << 10)
        readBytes(size * count, from: server, &buffer)
    }
    let bytes = [UInt8](repeating: 7, count: size)
    let (start, startCost) = (now(), clock())
    for _ in 0..<count { _ = unsafe write(client, bytes, bytes.count) }
    other.wait()
    let perSecond = rate(count, since: start)
    let volume = Int(perSecond * Double(size) / 1e6)
    show("bare socket, writes of \(size) B", "\(Int(perSecond))/s, \(volume) MB/s, \(cost(count, since: startCost))")
    close(client)
    close(server)
}

func show(_ name: String, delays: [Interval]) {
    let sorted = delays.sorted()
    show(name, "median \(sorted[sorted.count / 2]), p99 \(sorted[sorted.count * 99 / 100])")
}

/// Measures the latency of sequential request-response round trips.
func roundTrips(_ count: Int) throws {
    let pair = NodePair()
    var sender = try pair.sender()
    let peer = pair.second.publicKey.id
    let box = TransportBox(try pair.receiver(of: sender.address))
    let other = BackgroundJob {
        var receiver = box.take()
        var events: [TransportEvent] = []
        var responseCount = 0
        while responseCount < count {
            receiver.wait(until: nil, into: &events)
            for case .received(let message, from: let sender) in events {
                receiver.send(message, to: sender)
                responseCount += 1
            }
            events.removeAll(keepingCapacity: true)
        }
        receiver.wait(until: .zero, into: &events)
    }
    var events: [TransportEvent] = []
    while events.isEmpty { sender.wait(until: nil, into: &events) }
    var delays: [Interval] = []
    for number in 0..<count {
        events.removeAll(keepingCapacity: true)
        let start = now()
        sender.send(message(UInt64(number), 100), to: peer)
        while events.isEmpty { sender.wait(until: nil, into: &events) }
        delays.append(now() - start)
    }
    other.wait()
    show("round trip of 100 B", delays: delays)
}

func bareRoundTrips(_ count: Int) {
    let (client, server) = bareSockets()
    let other = BackgroundJob {
        var buffer = [UInt8](repeating: 0, count: 100)
        for _ in 0..<count {
            readBytes(100, from: server, &buffer)
            _ = unsafe write(server, buffer, 100)
        }
    }
    var buffer = [UInt8](repeating: 0, count: 100)
    var delays: [Interval] = []
    for _ in 0..<count {
        let start = now()
        _ = unsafe write(client, buffer, 100)
        readBytes(100, from: client, &buffer)
        delays.append(now() - start)
    }
    other.wait()
    show("the same over a bare socket", delays: delays)
    close(client)
    close(server)
}

/// Measures the rate of sequential link handshakes with mutual authentication.
func links(_ count: Int) throws {
    let pair = NodePair()
    let server = try pair.sender()
    let address = server.address
    let box = TransportBox(server)
    let other = BackgroundJob {
        var (begin, end) = (timespec(), timespec())
        _ = unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, &begin)
        var listening = box.take()
        var events: [TransportEvent] = []
        var made = 0
        while made < count {
            listening.wait(until: nil, into: &events)
            for case .connected in events { made += 1 }
            events.removeAll(keepingCapacity: true)
        }
        _ = unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, &end)
        let spent = Int64(end.tv_sec - begin.tv_sec) * 1_000_000_000 + Int64(end.tv_nsec - begin.tv_nsec)
        show("one handshake, at the accepting node", "\(Interval(nanoseconds: spent / Int64(count))) of CPU time")
    }
    let start = now()
    for _ in 0..<count {
        var client = try pair.receiver(of: address)
        var events: [TransportEvent] = []
        while events.isEmpty { client.wait(until: nil, into: &events) }
    }
    other.wait()
    show("sequential handshakes", "\(Int(rate(count, since: start)))/s")
}

let divisor = isQuick ? 20 : 1
do {
    for (size, count) in [(16, 2_000_000), (1_024, 1_000_000), (65_536, 40_000)] {
        try stream(size, count: count / divisor)
        bareStream(size, count: count / divisor)
    }
    try roundTrips(50_000 / divisor)
    bareRoundTrips(50_000 / divisor)
    try links(2_000 / divisor)
} catch {
    print("transport-bench: \(error)")
    exit(1)
}
