/// The file of a ``Replica``, and its temporary files.
///
/// It decides nothing.
///
/// All reads are of a *snapshot*: the file at one commit, which only ``readChanges(rescanning:)`` advances.
package protocol ReplicaStore {
    associatedtype Failure: Error
    /// Pages on their way to or from another member.
    associatedtype Spool

    /// Whether applications could write to the file at the snapshot.
    var isWritable: Bool { get }

    /// Advances the snapshot to the latest commit, and returns what may have changed; `nil` if nothing has.
    ///
    /// - Parameter rescanning: Returns all pages of the present snapshot instead.
    mutating func readChanges(rescanning: Bool) throws(Failure) -> PageChanges?
    /// Visits the file without its write-ahead log, and then what each commit in that log has changed.
    func replayLog(_ visit: (PageChanges) -> Void) throws(Failure)
    /// Copies the commits of the snapshot from the log into the file, and returns whether it now has all.
    mutating func checkpoint() throws(Failure) -> Bool
    /// Whether any table has a row.
    func hasRows() throws(Failure) -> Bool
    /// Whether something other than SQLite may have written to the file since the last rescan.
    mutating func wasTouched() throws(Failure) -> Bool
    /// Whether the structure of the file is known to be sound.
    func isSound() throws(Failure) -> Bool
    /// Allows or forbids all writes of applications, durably. Returns `false` while one has the write lock.
    mutating func setWritable(_ isWritable: Bool) throws(Failure) -> Bool
    /// Writes a new random number into the file, durably and outside its checksum. Returns `nil` while it is locked.
    mutating func stamp() throws(Failure) -> UInt32?
    /// Whether the snapshot has a stamp, which commits keep and an earlier file lacks.
    func hasStamp(_ stamp: UInt32) throws(Failure) -> Bool

    /// Returns a spool with some pages, or an empty one.
    func spool(of pages: [UInt32]) throws(Failure) -> Spool
    func byteCount(of spool: Spool) -> Int
    func read(_ range: Range<Int>, of spool: Spool) throws(Failure) -> [UInt8]
    func append(_ bytes: [UInt8], to spool: Spool) throws(Failure)
    /// Returns the hashes of the pages in a spool.
    func hashes(in spool: Spool, pageSize: Int) throws(Failure) -> [PageChanges.Page]
    /// Commits the pages of a spool, atomically and durably. Returns `false` while the file is locked.
    mutating func install(_ spool: Spool, of transfer: Transfer) throws(Failure) -> Bool

    /// Saves the snapshot as a database of its own, and returns its name.
    func keepCopy() throws(Failure) -> String
    /// Deletes a copy if the file has all its rows, and returns whether it did.
    func discardCopyIfContained(_ name: String) -> Bool
    /// Stores the record durably.
    mutating func save(_ record: RoleRecord) throws(Failure)
    func randomNumber() -> UInt64
}

/// The size of a file, and the hashes of some of its pages.
package struct PageChanges: Sendable {
    /// Pages are numbered from 1.
    ///
    /// A hash depends on the number too.
    package typealias Page = (number: UInt32, hash: UInt64)

    package var pageSize: Int
    package var pageCount: Int
    /// In ascending order, and with all pages by which the file has grown.
    package var pages: [Page]
    package var changesSchema: Bool

    package init(pageSize: Int, pageCount: Int, pages: [Page], changesSchema: Bool) {
        (self.pageSize, self.pageCount, self.pages, self.changesSchema) = (pageSize, pageCount, pages, changesSchema)
    }
}
