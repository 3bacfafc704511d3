import MeshCore

/// A channel as a host keeps it: an entry, and whatever the platform's storage needs beside it.
protocol ChannelEntryOwner {
    var entry: ChannelHostMachine.Entry { get set }
}

extension ChannelHostMachine.Entry: ChannelEntryOwner {
    var entry: Self {
        get { self }
        _modify { yield &self }
    }
}

/// The open channels of a host, by name.
struct ChannelTable<Hosted: ChannelEntryOwner> {
    /// Each channel in an array of its own, so that an insertion moves only pointers.
    private var boxes: SortedMap<Bytes, [Hosted]> = SortedMap()

    /// The names in ascending order.
    var names: [Bytes] { boxes.keys }

    /// The channels that only a peer has named, and in which the node has no role yet.
    var invited: [Bytes] { boxes.compactMap { name, box in box[0].entry.isInvited ? name : nil } }

    func contains(_ name: Bytes) -> Bool { boxes.contains(name) }

    subscript(name: Bytes) -> Hosted? { boxes[name]?[0] }

    mutating func insert(_ channel: Hosted) { boxes[channel.entry.name] = [channel] }

    @discardableResult
    mutating func remove(_ name: Bytes) -> Hosted? { boxes.removeValue(forKey: name)?[0] }

    /// Changes a channel in place; `nil` if it is not open.
    @discardableResult
    mutating func update<Value>(_ name: Bytes, _ change: (inout Hosted) -> Value) -> Value? {
        let (index, isPresent) = boxes.position(of: name)
        return isPresent ? boxes.updateValue(at: index) { change(&$0[0]) } : nil
    }
}

extension ChannelTable: Sendable where Hosted: Sendable {}
