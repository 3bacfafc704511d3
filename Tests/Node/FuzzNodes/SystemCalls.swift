import AsyncSimulation
import CLinux
import CSystemCalls
import Glibc
import MeshCore

/// Handles the system calls of the nodes, which `CSystemCalls.c` intercepts.
enum SystemCalls {
    typealias Arguments = (Int, Int, Int, Int, Int)

    static func attach() {
        system_calls_attach { call, a, b, c, d, e in
            guard let process = SimulatedProcess.current else { return -Int(EBADF) }
            let arguments = (a, b, c, d, e)
            if process.isDead { return SystemCalls.handleDead(call, arguments, process) }
            return SystemCalls.handleLifecycle(call, arguments, process) ?? SystemCalls.handleFile(
                call, arguments, process)
                ?? SystemCalls.handle(call, arguments, process)
        }
    }

    private static func handle(_ call: system_call, _ arguments: Arguments, _ process: SimulatedProcess) -> Int {
        let host = process.host
        switch process.descriptors[arguments.0] {
        case nil:
            host.reportViolation("makes a call (\(call.rawValue)) on a closed descriptor")
            return -Int(EBADF)
        case _ where call == system_own_place: return host.encodedAddress(of: host.node.id)
        case let counter as EventFD:
            counter.isSignalled = call == system_raise
            return 0
        case let epoll as Epoll where call == system_control:
            return epoll.control(
                Int32(arguments.1), arguments.2, UInt32(arguments.3), UInt64(bitPattern: Int64(arguments.4)))
        case let epoll as Epoll:
            let ready = epoll.wait(arguments.3, process).prefix(arguments.2)
            let address = unsafe UnsafeMutablePointer<epoll_event>(bitPattern: arguments.1)
            for (index, entry) in ready.enumerated() {
                unsafe address?[index].events = entry.events
                unsafe address?[index].data.u64 = entry.userData
            }
            return ready.count
        case let socket as Listener: return handle(call, arguments, socket, process)
        case let socket as Connection: return handle(call, arguments, socket)
        case let socket as DatagramSocket: return handle(call, arguments, socket, host)
        case let other?: fatalError("unhandled system call \(call.rawValue) on \(other.name)")
        }
    }

    /// Handles the calls that create and close descriptors.
    private static func handleLifecycle(_ call: system_call, _ arguments: Arguments, _ process: SimulatedProcess)
        -> Int?
    {
        switch call {
        case system_socket: return process.open(arguments.0 == 0 ? Listener() : DatagramSocket())
        case system_watch: return process.open(Epoll())
        case system_counter: return process.open(EventFD())
        case system_close:
            guard let closed = process.descriptors.removeValue(forKey: arguments.0) else {
                process.host.reportViolation("closes a descriptor twice")
                return -Int(EBADF)
            }
            closed.close()
            return 0
        case _: return nil
        }
    }

    /// Handles a call from a dead process, which must have no effect.
    private static func handleDead(_ call: system_call, _ arguments: Arguments, _ process: SimulatedProcess) -> Int {
        switch call {
        case system_close, system_control, system_raise, system_quiet, system_shutdown: return 0
        case system_watch, system_counter: return handleLifecycle(call, arguments, process) ?? -1
        case system_wait: return Epoll().wait(arguments.3, process).count
        case _: return -Int(EIO)
        }
    }

    private static func handle(
        _ call: system_call, _ arguments: Arguments, _ socket: Listener, _ process: SimulatedProcess
    ) -> Int {
        let host = process.host
        switch call {
        case system_bind: return host.listener == nil ? 0 : -Int(EADDRINUSE)
        case system_listen:
            host.listener = socket
            return 0
        case system_accept:
            guard !socket.waiting.isEmpty else { return -Int(EAGAIN) }
            let connection = socket.waiting.removeFirst()
            // An outgoing connection uses an ephemeral port, not the peer's listening port.
            let address = host.encodedAddress(of: connection.peer) + 30_000 + host.generator.number(below: 20_000)
            unsafe UnsafeMutablePointer<Int>(bitPattern: arguments.1)?.pointee = address
            return process.open(connection)
        case system_connect:
            guard let peer = host.peer(at: arguments.1) else { return -Int(ENETUNREACH) }
            process.descriptors[arguments.0] = Connection(host, to: peer)
            return -Int(EINPROGRESS)
        case _: return -Int(ENOTCONN)
        }
    }

    private static func handle(_ call: system_call, _ arguments: Arguments, _ socket: Connection) -> Int {
        switch call {
        case system_pending_error: return Int(socket.takeError())
        case system_send: return unsafe socket.send(bytes(arguments))
        case system_read: return unsafe socket.read(into: outputBuffer(arguments))
        case system_shutdown:
            socket.shutDownWriting()
            return 0
        case _: fatalError("unhandled system call \(call.rawValue) on a socket")
        }
    }

    private static func handle(
        _ call: system_call, _ arguments: Arguments, _ socket: DatagramSocket, _ host: SimulatedHost
    ) -> Int {
        switch call {
        case system_bind:
            guard host.datagrams == nil else { return -Int(EADDRINUSE) }
            host.datagrams = socket
            return 0
        case system_send_to:
            guard let peer = host.peer(at: arguments.3) else { return -Int(ENETUNREACH) }
            host.send(.datagram(Bytes(unsafe Array(bytes(arguments)))), to: peer)
            return arguments.2
        case system_receive_from:
            guard let (content, sender) = socket.receive() else { return -Int(EAGAIN) }
            let count = min(content.count, arguments.2)
            unsafe outputBuffer(arguments).copyBytes(from: content.slice.prefix(count))
            unsafe UnsafeMutablePointer<Int>(bitPattern: arguments.3)?.pointee = sender
            return count
        case _: fatalError("unhandled system call \(call.rawValue) on a datagram socket")
        }
    }

    static func bytes(_ arguments: Arguments) -> UnsafeRawBufferPointer {
        unsafe UnsafeRawBufferPointer(start: UnsafeRawPointer(bitPattern: arguments.1), count: arguments.2)
    }

    static func outputBuffer(_ arguments: Arguments) -> UnsafeMutableRawBufferPointer {
        unsafe UnsafeMutableRawBufferPointer(
            start: UnsafeMutableRawPointer(bitPattern: arguments.1), count: arguments.2)
    }
}
