import Glibc
package import MeshCore
import MeshHTTP
import Synchronization
import MeshRuntime

/// The limits for the clients of one listener.
package struct ClientLimits: Sendable {
    /// The size up to which a request or a response is served even if ``bytes`` is exceeded.
    static let smallByteCount: Int = 64 << 10
    /// The bytes per second that a body must average once ``stallTime`` has passed.
    static let minimumRate: Int = 64 << 10

    /// The number of streamed responses: 1,024, or a quarter of the process's descriptors.
    package var streams: Int = {
        var limit = rlimit()
        guard unsafe getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return 256 }
        return Int(min(1_024, max(8, limit.rlim_cur / 4)))
    }()
    /// The bytes of all buffered requests and responses.
    package var bytes: Int = 128 << 20
    /// The time from the first byte of a head to its last.
    package var headTime: Interval = .seconds(10)
    /// The time for which a body or a response may make no progress, and a new TCP connection may be silent.
    package var stallTime: Interval = .seconds(30)
    /// The time between two requests on a TCP connection.
    package var idleTime: Interval = .seconds(300)

    package init() {}

    /// The number of requests in progress, including streams; probes are exempt.
    var requests: Int { streams + reserve }
    /// The number of connections, which leaves room for probes when all requests are in progress.
    var connections: Int { requests + reserve }
    private var reserve: Int { max(4, streams / 16) }
}

/// The clients of one listener, which share its limits and cannot use up those of another listener.
///
/// Only the server's thread uses it.
final class ClientPool {
    /// What connections hold.
    struct Usage: Equatable {
        var bytes: Int = 0
        var requests: Int = 0
        var streams: Int = 0
    }

    /// The number of buffered bytes, to which the threads that produce responses add.
    final class Memory: Sendable {
        let byteCount: Atomic<Int> = Atomic(0)
        let limit: Int

        init(limit: Int) { self.limit = limit }

        var isExceeded: Bool { byteCount.load(ordering: .relaxed) > limit }

        /// Counts bytes unless they exceed the limit.
        func reserve(_ count: Int) -> Bool {
            if byteCount.add(count, ordering: .relaxed).newValue <= limit { return true }
            byteCount.subtract(count, ordering: .relaxed)
            return false
        }
    }

    /// The reasons for a line in the log, each of which appears at most once a minute.
    enum Incident: Hashable {
        case connections, requests, streams, memory, timeout, descriptors, foreignSite, token, brokenStream
    }

    let listener: ControlListener
    let limits: ClientLimits
    let memory: Memory
    let router: Router
    var connectionCount: Int = 0
    private(set) var requestCount: Int = 0
    private(set) var streamCount: Int = 0
    private let log: @Sendable (String) -> Void
    private var incidents: [Incident: (logged: Instant, omitted: Int)] = [:]

    init(
        _ listener: ControlListener, _ routes: [Route], limits: ClientLimits, log: @escaping @Sendable (String) -> Void
    ) {
        var limits = limits
        // Monitoring needs few connections, and the node needs descriptors for its log and its links.
        if listener.access < .client { limits.streams /= 4 }
        self.listener = listener
        self.limits = limits
        self.log = log
        memory = Memory(limit: limits.bytes)
        router = Router(routes, upTo: listener.access)
    }

    /// Only a compare-and-swap needs a long head.
    var headByteLimit: Int { listener.access < .client ? ClientLimits.smallByteCount : HTTPRequest.headByteLimit }

    var memoryReason: String { "clients hold the limit of \(limits.bytes >> 20) MiB in requests and responses" }

    func replace(_ old: Usage, with new: Usage) {
        if new.bytes != old.bytes { memory.byteCount.add(new.bytes - old.bytes, ordering: .relaxed) }
        requestCount += new.requests - old.requests
        streamCount += new.streams - old.streams
    }

    /// Decides on a request from its head alone, so that the body of a refused one is never buffered.
    ///
    /// - Parameter fields: Receives the headers for the response, even if the request is refused.
    func admit(
        _ head: RequestHead, host: Authority?, fields: inout String
    ) throws(RequestError) -> (request: HTTPRequest, route: Route) {
        let isForServer = head.method == "OPTIONS" && head.target.elementsEqual("*".utf8)
        guard let target = isForServer ? [] : head.pathAndQuery else { throw RequestError("the target is not a path") }
        let request = try HTTPRequest(method: head.method, target: target)
        let found = Result { () throws(RequestError) in
            isForServer ? Router.options(router.methods) : try router.route(for: request)
        }
        if let policy = listener.policy {
            let access = (try? found.get().access) ?? .client
            do throws(RequestError) {
                fields = try policy.checkSite(
                    head, host: host, access: access, isBeyondLoopback: listener.isBeyondLoopback)
                if access != .probe { try policy.checkToken(head) }
            } catch {
                report(error.status == 401 ? .token : .foreignSite, "refused a request: \(error.reason)")
                throw error
            }
        }
        let route = try found.get()
        try Router.checkSegments(of: target, for: route)
        if head.hasUnknownExpectation { throw RequestError(status: 417, "the only expectation is 100-continue") }
        if request.method == "PATCH", head.field("content-type")?.lowercased().hasPrefix("multipart/") == true {
            throw RequestError(status: 415, "write the body as a=1&b=2, not as a multipart form")
        }
        if head.hasContentCoding, request.method != "GET" {
            throw RequestError(
                status: 415, "Content-Encoding is not supported; send the body as it is to be stored",
                field: "Accept-Encoding: identity")
        }
        if let name = head.conditionalField, request.method != "GET" {
            throw RequestError("the header \(name) is not supported; the store has ?expected= and ?absent")
        }
        return (request, route)
    }

    /// Logs that a limit was reached or a request was refused.
    func report(_ incident: Incident, _ text: String) {
        let now = SystemClock.now.elapsed
        if let last = incidents[incident], now - last.logged < .seconds(60) {
            incidents[incident] = (last.logged, last.omitted + 1)
            return
        }
        let omitted = incidents.updateValue((now, 0), forKey: incident)?.omitted ?? 0
        let name = listener.address.map { "http://\($0)" } ?? "the control socket"
        log("\(name): \(text)" + (omitted > 0 ? " (and \(omitted) more since the last such line)" : ""))
    }
}
