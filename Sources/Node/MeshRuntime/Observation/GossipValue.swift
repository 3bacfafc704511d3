public import MeshCore
public import Observation

/// A key of the gossip state as an observable property, for example for a slider that is shared by every screen.
///
/// A new value is visible immediately and written in the background; if it changes faster than it can be written,
/// intermediate values are skipped. Among writes on several nodes, the last writer wins everywhere.
@MainActor
@Observable
public final class GossipValue<Value: LosslessStringConvertible & Equatable & Sendable> {
    public let key: Bytes
    /// The error of the last write; `nil` if it succeeded.
    public private(set) var error: MeshError?

    /// The value known to this node.
    public var value: Value {
        get { current }
        set {
            current = newValue
            write(newValue)
        }
    }

    private var current: Value
    @ObservationIgnored private let initial: Value
    @ObservationIgnored private let mesh: Mesh
    @ObservationIgnored private var isWriting = false
    @ObservationIgnored private var unwritten: Value?
    @ObservationIgnored private var task: Task<Void, Never>?

    /// Subscribes to a key.
    ///
    /// - Parameters:
    ///   - mesh: A node that has started.
    ///   - key: The key, whose value is the description of a `Value`; other strings are ignored.
    ///   - initial: The value while the key is absent, including after it is deleted or expires.
    public init(_ mesh: Mesh, _ key: Bytes, initial: Value) {
        self.mesh = mesh
        self.key = key
        self.current = initial
        self.initial = initial
        let changes = mesh.subscribe(key).makeAsyncIterator()
        task = Task { [weak self] in
            while let change = await changes.next() {
                guard let self else { return }
                self.take(change.value)
            }
        }
    }

    isolated deinit { task?.cancel() }

    private func take(_ bytes: Bytes?) {
        // The echo of an older write must not overwrite a newer value.
        guard !isWriting else { return }
        let found = bytes.map { Value(String(decoding: $0.slice, as: UTF8.self)) } ?? initial
        guard let value = found else { return }
        if value != current { current = value }
    }

    private func write(_ value: Value) {
        guard !isWriting else { return unwritten = value }
        isWriting = true
        Task {
            do throws(MeshError) {
                try await mesh.set(key, Bytes("\(value)"))
                error = nil
            } catch {
                self.error = error
            }
            isWriting = false
            if let next = unwritten.take() { return write(next) }
            // Another node may have written a later value in the meantime.
            do throws(MeshError) { take(try await mesh.get(key)) } catch { return }
        }
    }
}
