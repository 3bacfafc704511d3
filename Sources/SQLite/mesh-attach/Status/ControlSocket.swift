import CommandArguments
import FoundationEssentials
import Glibc
import MeshControl
import MeshCore
import MeshRuntime

/// The Unix domain socket through which commands such as `--status` reach a running attachment.
///
/// It is `attachments/HASH/control` in the node's folder, where the hash is that of the database's path. A request is
/// an HTTP `GET`. The response has the lines to print, and then a line with the result.
final class ControlSocket {
    /// What a client asks for.
    enum Request {
        case status(AttachmentStatus.Format)
        case verify
        case takeOver(isForced: Bool)

        fileprivate static let all: [Request] = [
            .status(.text), .status(.json), .status(.metrics), .verify, .takeOver(isForced: false),
            .takeOver(isForced: true),
        ]

        /// The path of the request, which begins with the version of this protocol.
        fileprivate var path: String {
            switch self {
            case .status(let format): "/1/status/\(format.rawValue)"
            case .verify: "/1/verify"
            case .takeOver(let isForced): isForced ? "/1/take-over/forced" : "/1/take-over"
            }
        }
    }

    /// A connection whose request has been read; releasing it closes it.
    final class Client {
        private let descriptor: Int32

        fileprivate init(_ descriptor: Int32) { self.descriptor = descriptor }

        deinit { close(descriptor) }

        /// Whether the command has ended without waiting for its result.
        var isGone: Bool {
            var byte: UInt8 = 0
            return unsafe recv(descriptor, &byte, 1, Int32(MSG_DONTWAIT)) == 0
        }

        /// Sends lines that are already escaped.
        func send(_ lines: [String]) { write(lines.map { " \($0)\n" }.joined()) }

        func finish(_ result: Bool) { write("\(result)\n") }

        fileprivate func write(_ text: String) {
            let bytes = Array(text.utf8)
            // A client that has stopped reading loses the rest, instead of holding up the attachment again.
            if unsafe Glibc.send(descriptor, bytes, bytes.count, Int32(MSG_NOSIGNAL)) != bytes.count {
                _ = shutdown(descriptor, Int32(SHUT_RDWR))
            }
        }
    }

    private struct Failure: Error, CustomStringConvertible {
        let description: String
    }

    private let folder: String
    private let descriptor: Int32

    /// Listens for the database at a path; the caller must hold that database's lock.
    init(node: String, database: String) throws {
        self.folder = Self.folder(node: node, database: database)
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        _ = unsafe unlink("\(folder)/control")
        self.descriptor = socket(
            AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
        // The path of a socket is limited to 107 bytes, so the address goes through the folder's descriptor.
        let opened = unsafe open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        defer { close(opened) }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let path = Array("/proc/self/fd/\(opened)/control".utf8)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: path) }
        let status = unsafe withUnsafePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        guard status == 0, listen(descriptor, 16) == 0 else {
            throw Failure(description: "\(folder)/control: \(unsafe String(cString: strerror(errno)))")
        }
    }

    deinit { close(descriptor) }

    func remove() { try? FileManager.default.removeItem(atPath: folder) }

    /// Returns the next request, or `nil` if there is none.
    func accept() -> (Request, Client)? {
        while case let connection = Glibc.accept(descriptor, nil, nil), connection >= 0 {
            _ = fcntl(connection, F_SETFD, FD_CLOEXEC)
            let client = Client(connection)
            var timeout = timeval(tv_sec: 1, tv_usec: 0)
            for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
                _ = unsafe setsockopt(connection, SOL_SOCKET, option, &timeout, socklen_t(MemoryLayout<timeval>.size))
            }
            var bytes = [UInt8](repeating: 0, count: 1_024)
            guard unsafe recv(connection, &bytes, bytes.count, 0) > 0 else { continue }
            if let request = Request.all.first(where: { bytes.starts(with: "GET \($0.path) ".utf8) }) {
                client.write("HTTP/1.1 200 OK\r\n\r\n")
                return (request, client)
            }
            let error: JSON = ["error": "the request was written by a newer mesh; restart the running attachment"]
            client.write("HTTP/1.1 400 Bad Request\r\n\r\n\(error.description)")
        }
        return nil
    }

    // MARK: - Clients

    static func isListening(node: String, database: String) -> Bool {
        (try? ControlClient(folder: folder(node: node, database: database), timeout: .seconds(1))) != nil
    }

    /// Like ``send(_:node:database:)``, for what only a running attachment may do.
    static func ask(_ request: Request, _ options: AttachOptions, database: String? = nil) throws -> Bool {
        guard let result = try send(request, node: options.folder, database: database ?? options.path) else {
            throw UsageError("\(options.path): start \"mesh attach\" for this database and this node first")
        }
        return result
    }

    /// Sends a request, prints the response and returns its result, or returns `nil` if no attachment is running.
    static func send(_ request: Request, node: String, database: String) throws -> Bool? {
        // An attachment answers between its steps, and a verification takes time in proportion to the tables.
        let timeout: Interval = if case .status = request { .seconds(60) } else { .seconds(86_400) }
        guard var client = try? ControlClient(folder: folder(node: node, database: database), timeout: timeout) else {
            return nil
        }
        var result: Bool?
        do {
            try client.streamLines(request.path) { bytes in
                let line = String(decoding: bytes, as: UTF8.self)
                if bytes.first == UInt8(ascii: " ") {
                    Console.printVerbatim(String(decoding: bytes.dropFirst(), as: UTF8.self))
                }
                result = Bool(line)
                return result == nil
            }
        } catch let failure as ControlClient.Failure where failure.status == nil {
            throw Failure(description: "the running attachment has stopped, or has not answered within \(timeout)")
        }
        guard let result else { throw Failure(description: "the running attachment stopped before it had answered") }
        return result
    }

    private static func folder(node: String, database: String) -> String {
        // FNV-1a, because the hash must be the same in every process.
        let hash = URL(fileURLWithPath: database).resolvingSymlinksInPath().path.utf8
            .reduce(0xcbf2_9ce4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
        return "\(node)/attachments/\(String(hash, radix: 16))"
    }
}
