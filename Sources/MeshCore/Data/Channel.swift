/// Data that several nodes change at once, without a leader, and that ends equal on all of them.
///
/// A channel has members. Each appends ``Batch``es of operations to the channel's journal, and every batch names what
/// its author had seen. The **contents** of the channel are a fold over these operations: named streams, each with a
/// register, a counter, a set, a log, a list, a text or a map of such views (``Content``).
///
/// - A batch is named by the hash of all that it says (``Mark``) and signed by its author. A changed, invented or
///   reordered one enters nowhere, and whoever relays it can only delay it.
/// - A batch is applied after everything that its author had seen. Whatever lacks something waits for it.
/// - An author who signs two batches under one number has forked. Both are kept, so that all nodes stay equal.
/// - Batches that all members hold become a state without their signatures and replaced values, which proves itself.
/// - Operations commute, so the order of arrival does not matter.
///
/// Source: Kleppmann, "Making CRDTs Byzantine Fault Tolerant", PaPoC 2022. Deviation: inside an
/// operation others are named by author and number, with the few bytes of ``Reference`` instead of a hash.
public enum Channel {
    public typealias Stamp = HybridLogicalClock.Stamp
}
