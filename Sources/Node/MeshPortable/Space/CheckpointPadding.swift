package import MeshCore

/// Brings the next checkpoint of Byzantine consensus forward, because only that frees the space of deleted keys.
///
/// The voters agree on a checkpoint by the size of the blocks since the last one, which a full disk keeps from growing.
package enum CheckpointPadding {
    private static var byteCount: Int { 256 << 10 }

    /// An operation that changes nothing, whether or not its comparison succeeds.
    package static var operation: KeyValueStore.Operation {
        let value: Bytes = Bytes([UInt8](repeating: 0, count: byteCount / 2))
        return .compareAndSwap(key: "\0mesh padding", expected: value, value: value)
    }

    /// Whether to submit the operation, given the sizes of the log's parts and the least distance of two checkpoints.
    package static func isDue(snapshot: Int64, blocks: Int64, store: Int64, distance: Int64, on disk: DiskSpace) -> Bool
    {
        let gain: Int64 = snapshot + blocks - store
        // The padding of 16 voters may land after a checkpoint, and must not justify the next one.
        guard gain > max(16 * Int64(byteCount), store / 8) else { return false }
        return disk.justifiesCompaction(gaining: gain, writing: max(0, max(distance, snapshot) - blocks) + 2 * store)
    }
}
