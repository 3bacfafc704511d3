extension Backup {
    /// The position of a block of Byzantine consensus.
    ///
    /// A later block extends all finalized ones before it. A higher log index does not show that, because it also
    /// counts the entries of a block that was never decided.
    package struct Block: Hashable, Comparable, Sendable, CustomStringConvertible {
        package let epoch: UInt64
        package let view: UInt64

        package var description: String { "epoch \(epoch), view \(view)" }

        package static func < (left: Block, right: Block) -> Bool {
            (left.epoch, left.view) < (right.epoch, right.view)
        }
    }
}
