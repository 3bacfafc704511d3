import AsyncSimulation
import Glibc
import MeshCore

/// Empties or rolls back the log folder of a host, as an operator might.
///
/// Only the first host of at least three suffers these faults, because a majority must keep its data.
final class DiskLoss {
    private static let folder: String = "mesh"
    /// A file outside the log folder, whose size counts the losses across power failures.
    private static let counter: String = "losses"

    private let host: SimulatedHost
    /// The files of the latest copy, which a power failure discards.
    private var copy: [String: [UInt8]]?
    private var activeFaults: [Bool] = [false, false, false]

    init(_ host: SimulatedHost) { self.host = host }

    /// How often the folder was emptied or rolled back.
    var count: Int { host.files.find(Self.counter, in: nil)?.content.count ?? 0 }

    /// Applies the faults that have just begun.
    func tick() {
        let node = host.node
        let faults = [node.fault("disk copied"), node.fault("disk wiped"), node.fault("disk rolled back")]
        let begun = zip(faults, activeFaults).map { $0 && !$1 }
        activeFaults = faults
        guard host.number == 0, node.nodes.count >= 3 else { return }
        if begun[0] || (copy == nil && host.now >= 1_000_000_000) {
            copy = host.files.find(Self.folder, in: nil)?.names.mapValues(\.content)
        }
        if begun[1] { replaceFolder(with: [:]) } else if begun[2], let copy { replaceFolder(with: copy) }
    }

    private func replaceFolder(with contents: [String: [UInt8]]) {
        host.process?.kill()
        guard let root = host.files.find("/", in: nil), let counter = host.files.open(Self.counter, in: nil, O_CREAT).0
        else { return }
        counter.resize(count + 1)
        let folder = host.files.makeInode(isFolder: true)
        var changed = [counter, folder]
        for (name, content) in contents.sorted(by: { $0.key < $1.key }) {
            let file = host.files.makeInode(isFolder: false)
            file.write(content, at: 0)
            folder.change("", name, file)
            changed.append(file)
        }
        // The new name reaches the disk last, so that a power failure leaves the old folder or the new one.
        root.change("", Self.folder, folder)
        for change in (changed + [root]).flatMap({ $0.takeChanges { true } }) { host.node.disk.append(change) }
    }
}
