/// A type that does a part of the work of a ``SharedDatabase``, within the transaction that is open on its file.
class DatabasePart: PartsUser {
    unowned let parts: DatabaseParts
    let file: DatabaseFile

    init(_ parts: DatabaseParts) { (self.parts, self.file) = (parts, parts.file) }

    /// Creates a helper for one piece of another part's work.
    init(for owner: some PartsUser) { (self.parts, self.file) = (owner.parts, owner.file) }

    /// Discards what the part keeps for one transaction.
    func resetForTransaction() {}
}

/// A type that works on the file of a database; protocols such as ``UsesCatalog`` give it the parts that it needs.
protocol PartsUser {
    var parts: DatabaseParts { get }
    var file: DatabaseFile { get }
}

extension PartsUser {
    var file: DatabaseFile { parts.file }
    var connection: Connection { file.connection }
    var transaction: Transaction { file.transaction }
    func notify(_ text: @autoclosure () -> String) { file.notify(text()) }
}
