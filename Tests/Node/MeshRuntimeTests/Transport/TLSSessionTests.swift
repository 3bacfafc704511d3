import Glibc
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("TLS sessions")
struct TLSSessionTests {
    private let client: TLSSession
    private let server: TLSSession

    /// Two linked sessions that renew their keys after four records.
    init() throws {
        client = TLSSession(try TLSContext(Identity()), isClient: true, recordLimit: 4)
        server = TLSSession(try TLSContext(Identity()), isClient: false, recordLimit: 4)
        while !client.isEstablished || !server.isEstablished {
            _ = client.handshake()
            carry(from: client, to: server)
            _ = server.handshake()
            carry(from: server, to: client)
        }
    }

    private func carry(from sender: TLSSession, to receiver: TLSSession) {
        var count = 1
        while count > 0 {
            count =
                unsafe sender.withOutput { start, available in
                    unsafe receiver.receive { room, size in
                        let part = min(available, size)
                        unsafe room.copyMemory(from: start, byteCount: part)
                        return part
                    }
                } ?? 0
        }
    }

    private func say(_ text: [UInt8], from sender: TLSSession, to receiver: TLSSession) -> [UInt8] {
        var count = 0
        #expect(sender.write(text, from: 0, count: &count) == .done && count == text.count)
        carry(from: sender, to: receiver)
        var buffer = [UInt8](repeating: 0, count: 1_000)
        #expect(receiver.read(into: &buffer, at: 0, count: &count) == .done)
        return Array(buffer[..<count])
    }

    @Test("Keys last for a number of records only, in both directions, and everything arrives")
    func renewal() {
        for number in 0..<100 as Range<UInt8> {
            #expect(say([number, 1], from: client, to: server) == [number, 1])
            #expect(say([number, 2, 3], from: server, to: client) == [number, 2, 3])
        }
        #expect(client.keyUpdateCount > 20 && server.keyUpdateCount > 20)
    }

    @Test("A peer that asks for new keys is read although nothing can be sent, and gets its answer later")
    func answeringRead() throws {
        var (buffer, count) = ([UInt8](repeating: 0, count: 16 << 10), 0)
        // Each record has 22 bytes around its content: these four fill the 64 KiB for the network.
        for size in [16_384, 16_384, 16_384, 16_296] {
            #expect(server.write([UInt8](repeating: 5, count: size), from: 0, count: &count) == .done && count == size)
        }
        for number in 0..<5 as Range<UInt8> { #expect(client.write([number], from: 0, count: &count) == .done) }
        #expect(client.keyUpdateCount == 1)
        carry(from: client, to: server)
        // The request precedes the last byte. SSL_get_error(3) lets a read wait for buffer space there; OpenSSL 3.0
        // answers with its next write instead.
        for number in 0..<5 as Range<UInt8> {
            if server.read(into: &buffer, at: 0, count: &count) == .waiting {
                #expect(server.isReadBlocked)
                carry(from: server, to: client)
                #expect(server.read(into: &buffer, at: 0, count: &count) == .done)
            }
            #expect(buffer[0] == number)
        }
        carry(from: server, to: client)
        for size in [16_384, 16_384, 16_384, 16_296] {
            #expect(client.read(into: &buffer, at: 0, count: &count) == .done && count == size)
        }
        #expect(say([6], from: server, to: client) == [6])
    }

    @Test("Where OpenSSL may not use its algorithms, a transport says so instead of ending the process")
    func restricted() async {
        await #expect(processExitsWith: .success) {
            typealias SetProperties = @convention(c) (OpaquePointer?, UnsafePointer<CChar>) -> Int32
            let identity = Identity()
            // As "default_properties = fips=yes" in the configuration of OpenSSL does.
            let symbol = unsafe dlsym(nil, "EVP_set_default_properties")
            guard let symbol = unsafe symbol else { exit(2) }
            guard unsafe unsafeBitCast(symbol, to: SetProperties.self)(nil, "fips=yes") == 1 else { exit(3) }
            do {
                _ = try TCPTransport(TCPTransport.Configuration(identity: identity))
                exit(4)
            } catch {
                exit("\(error)".hasPrefix("OpenSSL offers no TLS 1.3") ? 0 : 5)
            }
        }
    }

    @Test("After a fatal error a session neither reads nor writes")
    func failure() {
        let noise = [UInt8](repeating: 7, count: 100)
        _ = unsafe server.receive { room, size in
            let part = min(size, noise.count)
            unsafe UnsafeMutableRawBufferPointer(start: room, count: part).copyBytes(from: noise[..<part])
            return part
        }
        var (buffer, count) = ([UInt8](repeating: 0, count: 100), 0)
        if case .failed = server.read(into: &buffer, at: 0, count: &count) {} else { Issue.record("noise is read") }
        // The alert to the peer is still there; nothing follows it.
        #expect(server.hasOutput)
        carry(from: server, to: client)
        #expect(server.write([1], from: 0, count: &count) == .closed && !server.hasOutput)
        #expect(server.read(into: &buffer, at: 0, count: &count) == .closed)
    }
}
