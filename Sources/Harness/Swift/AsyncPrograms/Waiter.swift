/// A continuation that is resumed at most once.
///
/// It is unchecked because a checked continuation warns about tasks that a crash leaves suspended permanently.
@safe
package struct Waiter<Value: Sendable, Failure: Error>: Sendable {
    private let continuation: UnsafeContinuation<Value, Failure>

    private init(_ continuation: UnsafeContinuation<Value, Failure>) { unsafe self.continuation = continuation }

    package func resume(returning value: Value) { unsafe continuation.resume(returning: value) }

    package func resume(throwing error: Failure) { unsafe continuation.resume(throwing: error) }
}

extension Waiter where Failure == Never {
    package static func wait(_ body: (Waiter) -> Void) async -> Value {
        unsafe await withUnsafeContinuation { continuation in unsafe body(Waiter(continuation)) }
    }
}

extension Waiter where Failure == any Error {
    package static func wait(_ body: (Waiter) -> Void) async throws -> Value {
        unsafe try await withUnsafeThrowingContinuation { continuation in unsafe body(Waiter(continuation)) }
    }
}
