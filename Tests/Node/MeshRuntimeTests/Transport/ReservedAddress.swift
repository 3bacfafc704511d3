import Glibc
import MeshRuntime
import Synchronization

/// Loopback addresses for nodes that must know each other before they listen, or that listen again after a restart.
///
/// A port that the system chose cannot serve: once it is closed, any other listener or connection may take it.
enum ReservedAddress {
    /// Above the ports that `mesh init` chooses, and below the ephemeral ones.
    private static let ports: Range<Int> = 30_000..<32_768
    private static let counter = Atomic(Int.random(in: 0..<ports.count))

    /// Returns an unused address that no other test of this process has.
    static func next() throws -> Address {
        var attempts = 0
        while true {
            let offset = counter.add(1, ordering: .relaxed).oldValue % ports.count
            do {
                let (socket, address) = try Sockets.listen(
                    on: Address(host: "127.0.0.1", port: UInt16(ports.lowerBound + offset)))
                close(socket)
                return address
            } catch {
                attempts += 1
                if attempts == ports.count { throw error }
            }
        }
    }
}
