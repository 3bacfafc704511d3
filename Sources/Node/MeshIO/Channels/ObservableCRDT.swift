public import MeshCore

/// A CRDT of a stream, which ``SharedStream/updates(_:)`` can observe.
public protocol ObservableCRDT: Sendable {
    /// Extracts this CRDT from a stream's content.
    static func part(of content: Channel.Content) -> Self
}

extension Channel.Content: ObservableCRDT {
    public static func part(of content: Channel.Content) -> Channel.Content { content }
}

extension Channel.Register: ObservableCRDT {
    public static func part(of content: Channel.Content) -> Channel.Register { content.register }
}

extension Channel.Counter: ObservableCRDT {
    public static func part(of content: Channel.Content) -> Channel.Counter { content.counter }
}

extension Channel.ValueSet: ObservableCRDT {
    public static func part(of content: Channel.Content) -> Channel.ValueSet { content.set }
}

extension Channel.Log: ObservableCRDT {
    public static func part(of content: Channel.Content) -> Channel.Log { content.log }
}

extension Channel.List: ObservableCRDT where Unit: ListElementConvertible {
    public static func part(of content: Channel.Content) -> Channel.List<Unit> { Unit.list(in: content) }
}

/// The element type of a text or a list.
public protocol ListElementConvertible: Hashable, Sendable {
    /// Extracts the list with this element type from a stream's content.
    static func list(in content: Channel.Content) -> Channel.List<Self>
}

extension UInt8: ListElementConvertible {
    public static func list(in content: Channel.Content) -> Channel.List<UInt8> { content.text }
}

extension Bytes: ListElementConvertible {
    public static func list(in content: Channel.Content) -> Channel.List<Bytes> { content.list }
}

extension SharedStream {
    /// Returns the current and all later states of a CRDT: `for await count in stream.updates(Channel.Counter.self)`.
    public func updates<View: ObservableCRDT>(_ view: View.Type) -> SharedChannel.Observations<View> {
        SharedChannel.Observations(channel: channel, stream: name) { [name] node in
            View.part(of: node.content(of: name) ?? .empty)
        }
    }

    /// Returns the current and all later values of the register, merging concurrent values with a custom resolver.
    ///
    /// The resolver must depend only on its argument, which has the same values in the same order on every node.
    public func updates(
        _ view: Channel.Register.Type, resolving resolve: @escaping @Sendable ([Bytes]) -> Bytes
    ) -> SharedChannel.Observations<Bytes?> {
        SharedChannel.Observations(channel: channel, stream: name) { [name] node in
            node.content(of: name)?.register.value(resolving: resolve)
        }
    }

    /// Returns the result of folding the log's entries, now and after every change.
    ///
    /// The fold restarts from `initial` each time, because an entry from a node that was offline may sort before
    /// existing entries.
    public func states<State: Sendable>(
        from initial: State, _ fold: @escaping @Sendable (inout State, Channel.Log.Entry) -> Void
    ) -> SharedChannel.Observations<State> {
        SharedChannel.Observations(channel: channel, stream: name) { [name] node in
            (node.content(of: name)?.log.entries ?? []).reduce(into: initial, fold)
        }
    }
}
