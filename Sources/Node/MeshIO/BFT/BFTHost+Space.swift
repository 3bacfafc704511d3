import MeshBFT
import MeshCore

extension BFTHost {
    /// Submits ``CheckpointPadding`` if a checkpoint would free space on a tight disk.
    func hastenCheckpoint(_ node: BFT.Node, _ stable: BFT.Stable, on disk: DiskSpace) {
        var snapshot: Int64 = 0
        for case .snapshot(_, let bytes) in stable.records { snapshot = Int64(bytes.count) }
        let isDue: Bool = CheckpointPadding.isDue(
            snapshot: snapshot, blocks: stable.snapshotFileBytes - snapshot,
            store: Int64(node.ledger.store.snapshotByteCount), distance: Int64(settings.checkpointBytes), on: disk)
        guard isDue, (try? service)?.hasPendingRequests == false else { return }
        submit(.request(KeyValueStore.Request(id: 0, CheckpointPadding.operation))) { _ in }
    }
}
