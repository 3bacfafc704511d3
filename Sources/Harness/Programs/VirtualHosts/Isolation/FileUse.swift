/// How a run has opened a file, which tells its state from its output.
package struct FileUse: Sendable {
    package enum Access: UInt8, Sendable, CaseIterable {
        case reads, appends, replaces
        /// As `mkstemp` does, which would have chosen another name if the file had existed.
        case invents
    }

    let first: Access
    /// The size of the file when it was first opened for appending.
    private(set) var appendOffset: Int?

    /// Whether it had content before the run.
    let hasExisted: Bool

    package init(first: Access, size: Int = 0) { (self.first, hasExisted) = (first, size > 0) }

    /// Whether the new content may depend on the old.
    var isRewriting: Bool { first == .reads && appendOffset == nil }

    package mutating func add(_ access: Access, size: Int) {
        if access == .appends { appendOffset = appendOffset ?? size }
        if access == .replaces { appendOffset = nil }
    }

    /// Returns what two runs would have left one after the other, if the later has only added a record.
    ///
    /// One that has read the file first may keep a database's log there, or add a line unless it finds that.
    func join(_ earlier: [UInt8], _ later: [UInt8]) -> [UInt8]? {
        guard let appendOffset, earlier.starts(with: later.prefix(appendOffset)) else { return nil }
        let tail: ArraySlice<UInt8> = later.dropFirst(appendOffset)
        guard first == .reads, !tail.isEmpty else { return earlier + tail }
        guard tail.last == 10, !tail.contains(0) else { return nil }
        return earlier.suffix(tail.count) == tail ? earlier : earlier + tail
    }
}

extension FileUse.Access {
    /// Returns `nil` for flags that neither read nor change the content by themselves.
    init?(flags: Int) {
        if flags.has(OpenFlag.exclusive) {
            self = flags.has(OpenFlag.readWrite) ? .invents : .replaces
        } else if flags.has(OpenFlag.truncate | OpenFlag.append) {
            self = flags.has(OpenFlag.truncate) ? .replaces : .appends
        } else if flags.has(OpenFlag.writeOnly | OpenFlag.path | OpenFlag.directory) {
            return nil
        } else {
            self = .reads
        }
    }
}
