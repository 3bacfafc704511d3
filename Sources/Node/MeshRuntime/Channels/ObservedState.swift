import MeshCore
public import Observation

/// The current state of a stream as an observable value for a user interface.
///
/// ```swift
/// let likes = project.stream("likes").observed(Channel.Counter.self)
/// // in a view:  Text("\(likes.value?.value ?? 0) likes")
/// ```
@MainActor @Observable
public final class ObservedState<State: Sendable> {
    /// The current state; `nil` until it has been read for the first time.
    public private(set) var value: State?
    @ObservationIgnored private var reader: Task<Void, Never>?

    /// Observes a sequence of states until this object is deallocated.
    public init(_ states: SharedChannel.Observations<State>) {
        reader = Task { [weak self] in
            for await state in states {
                guard let self else { return }
                self.value = state
            }
        }
    }

    isolated deinit { reader?.cancel() }
}

extension SharedStream {
    /// Returns a CRDT of the stream as an observable value.
    @MainActor
    public func observed<View: ObservableCRDT>(_ view: View.Type) -> ObservedState<View> {
        ObservedState(self.updates(view))
    }
}
