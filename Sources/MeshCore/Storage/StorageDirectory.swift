/// Read access to the directory of a log; a log is read before the node starts, so these calls may block.
public protocol StorageDirectory {
    /// The files of the log, in any order.
    func files() throws(Storage.Failure) -> [Storage.File]

    /// The size of a file in bytes.
    func byteCount(of file: Storage.File) throws(Storage.Failure) -> Int64

    /// Reads bytes from an offset; fewer only at the end of the file.
    func read(_ file: Storage.File, at offset: Int64, count: Int) throws(Storage.Failure) -> [UInt8]

    /// An offset from which a file has only zeros, so that recovery need not search its reserved space for records.
    ///
    /// The default is `nil`, for which the whole file is read.
    func trailingHoleOffset(of file: Storage.File) -> Int64?
}

extension StorageDirectory {
    public func trailingHoleOffset(of file: Storage.File) -> Int64? { nil }
}
