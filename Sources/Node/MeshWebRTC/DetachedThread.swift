import Glibc

/// A thread that runs one closure, and that nobody waits for.
final class DetachedThread: Sendable {
    private let body: @Sendable () -> Void

    private init(_ body: @escaping @Sendable () -> Void) { self.body = body }

    static func start(_ body: @escaping @Sendable () -> Void) throws(WebRTCError) {
        var id = pthread_t()
        let reference = unsafe Unmanaged.passRetained(DetachedThread(body))
        let status = unsafe pthread_create(
            &id, nil,
            { pointer in
                if let pointer = unsafe pointer {
                    unsafe Unmanaged<DetachedThread>.fromOpaque(pointer).takeRetainedValue().body()
                }
                return nil
            }, reference.toOpaque())
        guard status == 0 else {
            unsafe reference.release()
            throw WebRTCError("a thread for WebRTC cannot start (error \(status))")
        }
        pthread_detach(id)
    }
}
