import MeshCore

extension ChannelSalvage {
    /// Reads the files of a log, if there are any.
    init(reading path: String, settings: Storage.Settings) throws(FileError) {
        self.init()
        guard try ChannelDirectory.exists(path) else { return }
        let directory = try FileDirectory.reading(path)
        do throws(Storage.Failure) {
            let files = try directory.files().sorted()
            if let snapshot = files.last(where: { if case .image = $0 { true } else { false } }) {
                let hasEnd = try read(Storage.FileScanner(snapshot, in: directory, settings: settings))
                endSnapshot(covering: snapshot.number, isComplete: hasEnd)
            }
            for case .segment(let number) in files {
                _ = try read(Storage.FileScanner(.segment(number), in: directory, settings: settings))
            }
        } catch {
            throw .storage(folder: path, error)
        }
    }

    /// - Returns: Whether the file ends with the empty frame that completes a snapshot.
    private mutating func read(_ scanner: consuming Storage.FileScanner<FileDirectory>) throws(Storage.Failure) -> Bool
    {
        while let finding = try scanner.next() {
            guard case .frame(let header, let payload, at: _) = finding else { continue }
            if take(payload, sequence: header.sequence) { return true }
        }
        return false
    }
}
