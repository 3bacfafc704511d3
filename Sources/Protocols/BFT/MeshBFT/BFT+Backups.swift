package import MeshCore
import MeshCryptography

extension BFT.Node {
    /// The state after the newest chain of blocks that the node has, whether or not it knows them to be finalized.
    ///
    /// Another node may have acknowledged any block for which this one has voted, and an honest voter's later blocks
    /// extend those that are finalized.
    ///
    /// - Returns: The state, and whether the node knows of later blocks whose ancestors it lacks; `nil` if the node's
    ///   snapshot is unreadable.
    package func speculativeLedger() -> (ledger: BFT.Ledger, isBehind: Bool)? {
        guard !isHalted else { return nil }
        var ledger = ledger
        if ledger.isFrozen, ledger.epoch < epoch { ledger.begin(configurations[Int(ledger.epoch) + 1]) }
        guard ledger.epoch == epoch else { return (ledger, true) }
        var reachable: SortedMap<BFT.BlockID, BFT.Block> = SortedMap()
        for (id, held) in blocks {
            let parent = held.block.header.parent
            if parent == ledger.tip || reachable.contains(parent) { reachable[id] = held.block }
        }
        var chain: [BFT.Block] = []
        var cursor = reachable.keys.last ?? ledger.tip
        while let block = reachable[cursor] {
            chain.append(block)
            cursor = block.header.parent
        }
        for block in chain.reversed() { _ = ledger.execute(block, in: configuration, awaited: []) }
        return (ledger, ledger.tip.view < max(finalized.view, blocks.keys.last?.view ?? 0))
    }
}

extension BFT.Stable {
    /// Returns the records with which every initial voter of a new group starts from an existing store.
    ///
    /// They are those of a group that has finalized a checkpoint with that store, so later members verify it like any
    /// other snapshot. The store's sessions belong to no voter, and count as expired.
    ///
    /// - Parameter sign: Signs bytes with the key of the voter at an index, in the context of votes.
    package static func records(
        founding genesis: BFT.Configuration, with store: KeyValueStore, appliedIndex: UInt64,
        sign: (Bytes, _ voter: Int) -> Bytes
    ) -> [BFT.Record] {
        let ledger = BFT.Ledger(genesis, restoring: store, appliedIndex: appliedIndex)
        let snapshot = ledger.snapshot
        let checkpoint = BFT.Checkpoint(number: 1, of: ledger, snapshot: snapshot)
        let header = BFT.Header(epoch: 0, view: ledger.tip.view + 1, parent: ledger.tip, checkpoint: checkpoint)
        let block = BFT.Block(header, submissions: [])
        let statement = BFT.Statement(.finalize, epoch: 0, block.id)
        let signatures = (0..<genesis.quorum).map {
            BFT.Certificate.Signature(voter: $0, sign(statement.signedBytes, $0))
        }
        let proof = BFT.Proof(block.header, BFT.Certificate(statement, signatures: signatures))
        return [.snapshot(proof, Bytes(snapshot)), .block(block)]
    }
}
