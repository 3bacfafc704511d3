import Glibc
package import MeshRuntime

/// A listening socket of the control API.
package struct ControlListener: Sendable {
    /// The name of the socket in a node's folder.
    package static let socketName = "control"

    let descriptor: Int32
    /// The bound address, including the port that the system chose; `nil` for a Unix domain socket.
    package let address: Address?
    /// The narrowest kind of route that it serves.
    let access: Route.Access
    /// `nil` for a Unix domain socket, which its file mode protects.
    let policy: AccessPolicy?
    /// Whether other machines can reach it.
    package var isBeyondLoopback: Bool = false

    /// Listens on a Unix domain socket in a folder, accessible only to the user that owns it.
    ///
    /// Replaces a socket left by a killed process, so the caller must hold the lock on the folder's log.
    package init(folder: String) throws(FileError) {
        let socketPath = "\(folder)/\(Self.socketName)"
        let socket = Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Sockets.nonblocking, 0)
        guard socket >= 0 else { throw FileError(errno, at: socketPath) }
        let isBound = try unsafe UnixAddress.withAddress(in: folder) { address, length in
            _ = unsafe unlink(socketPath)
            let mask = umask(0o177)
            defer { _ = umask(mask) }
            return unsafe bind(socket, address, length) == 0 && listen(socket, 128) == 0
        }
        guard isBound else {
            let number = errno
            close(socket)
            throw FileError(number, at: socketPath)
        }
        self.descriptor = socket
        self.address = nil
        self.access = .owner
        self.policy = nil
    }

    /// Listens on a TCP address.
    ///
    /// - Parameter mayWrite: Whether clients may make changes.
    package init(address: Address, mayWrite: Bool = false, policy: AccessPolicy = AccessPolicy()) throws(TransportError)
    {
        (descriptor, self.address) = try Sockets.listen(on: address)
        self.access = mayWrite ? .client : .monitor
        self.policy = policy
        isBeyondLoopback = !address.isLoopback
    }
}

/// The address of a Unix domain socket in a folder.
enum UnixAddress {
    /// Calls `body` with the address of a folder's control socket.
    ///
    /// Socket paths are limited to 107 bytes and folder paths can be longer, so the address goes through the folder's
    /// descriptor in `/proc`.
    static func withAddress<Result>(
        in folder: String, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Result
    ) throws(FileError) -> Result {
        let opened = unsafe open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard opened >= 0 else { throw FileError(errno, at: folder) }
        defer { _ = close(opened) }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let path = Array("/proc/self/fd/\(opened)/\(ControlListener.socketName)".utf8)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: path) }
        return unsafe withUnsafePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe body($0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
    }
}
