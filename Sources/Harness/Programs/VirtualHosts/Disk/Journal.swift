/// The changes of names and permissions that are not durable, in the order in which they were made.
struct Journal {
    /// A name in a directory.
    struct Name {
        var path: Path
        var directory: Int
    }

    enum Change {
        case created(Name)
        case removed(Name, Descriptor)
        case renamed(Name, Name, replacing: Descriptor?)
        case exchanged(Name, Name)
        case changedPermissions(Descriptor, from: Int)

        var names: [Name] {
            switch self {
            case .created(let name), .removed(let name, _): [name]
            case .renamed(let first, let second, _), .exchanged(let first, let second): [first, second]
            case .changedPermissions: []
            }
        }

        /// The file that undoing the change needs, even if it has been deleted.
        var heldFile: Descriptor? {
            switch self {
            case .removed(_, let file), .changedPermissions(let file, _): file
            case .renamed(_, _, let replaced): replaced
            case .created, .exchanged: nil
            }
        }
    }

    struct Entry {
        let position: Int
        let change: Change
        /// The inodes whose sync makes the change durable.
        let owners: [Int]
        /// The owners, and a directory that comes or goes; entries that share one become durable in order.
        let inodes: [Int]
        /// Whether a directory moves, which keeps its order with all other entries, because it changes their paths.
        let isBarrier: Bool
    }

    /// The most entries that stay open, as a real journal is finite too; each may keep a deleted file in memory.
    private static let limit: Int = 512

    private(set) var entries: [Entry] = []

    var isFull: Bool { entries.count > Self.limit }

    /// Notes a change that has just been made.
    mutating func append(_ change: Change, at position: Int) {
        let (names, held) = (change.names, change.heldFile?.status)
        let owners = names.isEmpty ? [held?.id.inode ?? 0] : names.map(\.directory)
        let files = names.map { FileStatus(path: $0.path, followsLinks: false) } + [held]
        let directories = files.compactMap { $0?.kind == .directory ? $0?.id.inode : nil }
        entries.append(
            Entry(
                position: position, change: change, owners: owners, inodes: owners + directories,
                isBarrier: names.count == 2 && !directories.isEmpty))
    }

    mutating func commit(through position: Int) {
        entries.removeFirst(entries.prefix { $0.position <= position }.count)
    }

    /// Makes some entries durable, with the earlier ones that they depend on.
    mutating func commit(where isChosen: (Entry) -> Bool) {
        guard let last = entries.lastIndex(where: isChosen) else { return }
        var needed: Set<Int> = []
        var kept: [Entry] = []
        for entry in entries[...last].reversed().prefix(while: { !$0.isBarrier }) {
            if isChosen(entry) || !needed.isDisjoint(with: entry.inodes) {
                needed.formUnion(entry.inodes)
            } else {
                kept.append(entry)
            }
        }
        entries.replaceSubrange(...last, with: kept.reversed())
    }

    /// Undoes all entries in the real files.
    func undo() {
        // Permissions come first, because a deleted file returns as a copy.
        for case .changedPermissions(let file, let earlier) in entries.reversed().map(\.change) {
            system(.chmod, file.path, earlier)
        }
        let (here, followsLinks, exchange) = (OpenFlag.workingDirectory, 0x400, 2)
        var copies: [FileID?: Descriptor] = [:]
        func restore(_ file: Descriptor, at path: Path) {
            let id = file.status?.id
            guard system(.linkat, here, (copies[id] ?? file).path, here, path, followsLinks) < 0 else { return }
            FileTree.recreate(file, at: path)
            copies[id] = Descriptor(opening: path, OpenFlag.path | OpenFlag.noFollow)
        }
        for entry in entries.reversed() {
            switch entry.change {
            case .created(let name): FileTree.remove(name.path)
            case .removed(let name, let file): restore(file, at: name.path)
            case .renamed(let source, let target, let replaced):
                system(.rename, target.path, source.path)
                if let replaced { restore(replaced, at: target.path) }
            case .exchanged(let first, let second): system(.renameat2, here, first.path, here, second.path, exchange)
            case .changedPermissions: break
            }
        }
    }
}
