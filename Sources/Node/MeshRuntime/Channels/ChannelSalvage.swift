import MeshCore

/// Collects the intact records of a channel's damaged log, including those after the damage.
///
/// A batch names its dependencies, so it is valid on its own and waits until a peer supplies the missing ones. A
/// change of a role is valid on its own too. A snapshot update builds on all earlier ones, so it is used only if no
/// earlier record is missing.
struct ChannelSalvage {
    private(set) var stable: Channel.Stable = Channel.Stable()
    private var isContiguous: Bool = true
    /// The last record that the snapshot file covers.
    private var covered: UInt64 = 0

    init(reading path: String, settings: Storage.Settings) throws(FileError) {
        guard try ChannelDirectory.exists(path) else { return }
        let directory = try FileDirectory.reading(path)
        do throws(Storage.Failure) {
            let files = try directory.files().sorted()
            var expected: UInt64 = 1
            if let snapshot = files.last(where: { if case .image = $0 { true } else { false } }) {
                let hasEnd = try read(Storage.FileScanner(snapshot, in: directory, settings: settings), &expected)
                isContiguous = isContiguous && hasEnd
                (covered, expected) = (snapshot.number, snapshot.number + 1)
            }
            for case .segment(let number) in files {
                _ = try read(Storage.FileScanner(.segment(number), in: directory, settings: settings), &expected)
            }
        } catch {
            throw .storage(folder: path, error)
        }
    }

    /// - Returns: Whether the file ends with the empty frame that completes a snapshot.
    private mutating func read(
        _ scanner: consuming Storage.FileScanner<FileDirectory>, _ expected: inout UInt64
    ) throws(Storage.Failure) -> Bool {
        while let finding = try scanner.next() {
            guard case .frame(let header, let payload, at: _) = finding else { continue }
            var reader = WireReader(payload)
            let record = try? Channel.Stable.Record(from: &reader)
            if header.sequence <= covered {
                // Older segments may fill the gaps of a damaged snapshot file.
                if case .keep(let item)? = record, case .batch(let batch) = item.kind, !stable.holds(batch) {
                    stable.apply(.keep(item))
                }
                continue
            }
            if header.sequence != expected { isContiguous = false }
            expected = header.sequence + 1
            if payload.isEmpty { return true }
            switch record {
            case .keep(let item)?: stable.apply(.keep(item))
            case .membership(let change)?: stable.apply(.membership(change))
            case let record?: if isContiguous { stable.apply(record) }
            case nil: isContiguous = false
            }
        }
        return false
    }
}
