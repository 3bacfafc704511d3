/// Keeps a large value on the heap, so that copying what contains it copies only a reference.
@propertyWrapper
package struct Indirect<Wrapped: Sendable>: Sendable {
    private enum Storage {
        indirect case boxed(Wrapped)
    }

    private var storage: Storage

    package init(wrappedValue: Wrapped) { storage = .boxed(wrappedValue) }

    package var wrappedValue: Wrapped {
        get {
            switch storage {
            case .boxed(let value): value
            }
        }
        set { storage = .boxed(newValue) }
    }
}

extension Indirect: Equatable where Wrapped: Equatable {
    package static func == (left: Indirect, right: Indirect) -> Bool { left.wrappedValue == right.wrappedValue }
}
