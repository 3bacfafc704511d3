import Foundation
import Synchronization
import Testing

/// Answers on a folder's control socket as a node of 57d61206 does that has no gossip keys and no channels.
final class ReleasedNodeStub: Sendable {
    private let listener: Int32 = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
    private let hasLeftState: Atomic<Bool> = Atomic(false)

    /// Whether it was told to leave.
    var hasLeft: Bool { hasLeftState.load(ordering: .acquiring) }

    init(folder: String) throws {
        let path = Array("\(folder)/control".utf8)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        try #require(path.count < MemoryLayout.size(ofValue: address.sun_path))
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: path) }
        _ = unsafe unlink("\(folder)/control")
        let result = unsafe withUnsafePointer(to: &address) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe bind(listener, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        try #require(result == 0 && listen(listener, 4) == 0)
        Thread.detachNewThread { [self] in
            while case let client = accept(listener, nil, nil), client >= 0 { serve(client) }
            close(listener)
        }
    }

    func stop() { shutdown(listener, Int32(SHUT_RDWR)) }

    private func serve(_ client: Int32) {
        defer { close(client) }
        var head: [UInt8] = []
        var byte: UInt8 = 0
        while unsafe read(client, &byte, 1) == 1 {
            head.append(byte)
            guard head.suffix(4).elementsEqual("\r\n\r\n".utf8) else { continue }
            let (status, body) = answer(to: String(decoding: head, as: UTF8.self))
            let response = "HTTP/1.1 \(status)\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
            _ = unsafe send(client, response, response.utf8.count, Int32(MSG_NOSIGNAL))
            head = []
        }
    }

    private func answer(to head: String) -> (status: String, body: String) {
        if head.hasPrefix("GET /status ") { return ("200 OK", #"{"keys":{"state":0}}"#) }
        if head.hasPrefix("GET /channels ") { return ("200 OK", "[]") }
        guard head.hasPrefix("POST /leave") else { return ("404 Not Found", "{}") }
        hasLeftState.store(true, ordering: .releasing)
        return ("200 OK", #"{"leaving":true}"#)
    }
}
