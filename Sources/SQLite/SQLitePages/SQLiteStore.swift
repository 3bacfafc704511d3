import Glibc
import MeshCore
package import MeshFollowers

/// The SQLite file of a `Replica`.
///
/// A spool holds the number of each page in four bytes, followed by the page.
package final class SQLiteStore: ReplicaStore {
    /// What follows the database's path in the names of its copies; a number follows it.
    package static let copySuffix: String = "-mesh-kept-"
    /// A stamp is a schema cookie, far from those that files reach by themselves, and positive for SQLite.
    private static let stamps: Range<UInt32> = 0x0100_0000..<0x7f00_0000
    /// How many changes of the schema a stamp outlasts; an earlier stamp is mistaken for it once in 500,000 cases.
    private static let stampWidth: UInt32 = 4_096

    private let path: String
    private let saveRecord: (RoleRecord) throws(PageFailure) -> Void
    /// `nil` after a failure to open it again.
    private var opened: PageFile?
    private var schemaCookie: UInt32?
    private var reportedPageCount: Int = 0
    private var isTouched: Bool = false
    package private(set) var isWritable: Bool = false

    /// Opens or creates a database, and puts it into WAL mode.
    ///
    /// - Parameter newPageSize: Applies only to an empty file.
    package init(_ path: String, newPageSize: Int? = nil, saving: @escaping (RoleRecord) throws(PageFailure) -> Void)
        throws(PageFailure)
    {
        self.path = path
        saveRecord = saving
        opened = try PageFile(path, newPageSize: newPageSize ?? 4_096)
    }

    private var file: PageFile {
        get throws(PageFailure) {
            let file: PageFile = if let opened { opened } else { try PageFile(path) }
            opened = file
            return file
        }
    }

    /// Whether a database exists and has a table; this changes nothing.
    package static func hasTables(_ path: String) throws(PageFailure) -> Bool {
        unsafe access(path, F_OK) == 0 ? try !PageConnection(path).tables().isEmpty : false
    }

    /// Whether a database has the triggers with which several writers share tables.
    package static func sharesTables(_ path: String) throws(PageFailure) -> Bool {
        let connection: PageConnection = try PageConnection(path)
        // This also reads a schema that SQLite cannot parse.
        try connection.run("PRAGMA writable_schema = ON")
        return try connection.run("SELECT 1 FROM sqlite_schema WHERE type = 'trigger' AND sql GLOB '*mesh_notes*'")
            != nil
    }

    /// Lets applications write to a follower's file, and leaves any other as it is.
    ///
    /// Returns `false` while it is locked.
    package static func makeWritable(_ path: String) throws(PageFailure) -> Bool {
        guard try PageConnection(path).run("PRAGMA journal_mode") == "wal" else { return true }
        return try SQLiteStore(path) { _ in }.setWritable(true)
    }

    package func hasRows() throws(PageFailure) -> Bool { try PageConnection(path).hasRows() }

    package func checkpoint() throws(PageFailure) -> Bool { try file.checkpoint() }

    package func replayLog(_ visit: (PageChanges) -> Void) throws(PageFailure) {
        let file: PageFile = try file
        var pages: [PageChanges.Page] = []
        try file.replay { number, page, committedCount in
            pages.append((number, Page.hash(page, number: number)))
            // A log that is reset meanwhile gives any numbers.
            guard let count = committedCount, count <= 2 * file.pageCount + pages.count + 65_536 else { return }
            let changed: [PageChanges.Page] = exchange(&pages, with: []).filter { $0.number > 0 && $0.number <= count }
            visit(PageChanges(pageSize: file.pageSize, pageCount: count, pages: changed, changesSchema: true))
        }
    }

    package func readChanges(rescanning: Bool) throws(PageFailure) -> PageChanges? {
        let file: PageFile = try file
        try file.checkIsInPlace()
        if rescanning {
            try file.forgetPages()
        } else {
            try file.advance()
            // A full disk must not keep the commits from the followers.
            try? file.checkpointIfDue()
        }
        guard file.changed?.isEmpty != true || file.pageCount != reportedPageCount else { return nil }
        var pages: [PageChanges.Page] = []
        for number in file.changed?.sorted() ?? (0..<file.pageCount).map({ UInt32($0 + 1) })
        where number <= file.pageCount {
            pages.append((number, Page.hash(try file.read(number), number: number)))
        }
        let first: [UInt8] = try file.read(1)
        let cookie: UInt32 = first.word(at: Page.schemaCookie)
        let changesSchema: Bool = exchange(&schemaCookie, with: cookie) != cookie || file.changed == nil
        isWritable = first[Page.writeVersion] <= Page.versions.writable
        (file.changed, reportedPageCount, isTouched) = ([], file.pageCount, isTouched && !rescanning)
        return PageChanges(
            pageSize: file.pageSize, pageCount: file.pageCount, pages: pages, changesSchema: changesSchema)
    }

    package func wasTouched() throws(PageFailure) -> Bool {
        if try file.wasTouched() { isTouched = true }
        return isTouched
    }

    package func isSound() throws(PageFailure) -> Bool { try PageConnection(path).passesQuickCheck() }

    package func setWritable(_ isWritable: Bool) throws(PageFailure) -> Bool {
        try changeFirstPage { $0[Page.writeVersion] = isWritable ? Page.versions.writable : Page.versions.readOnly }
    }

    package func stamp() throws(PageFailure) -> UInt32? {
        let stamp: UInt32 = .random(in: Self.stamps)
        return try changeFirstPage { $0.setWord(stamp, at: Page.schemaCookie) } ? stamp : nil
    }

    package func hasStamp(_ stamp: UInt32) throws(PageFailure) -> Bool {
        try file.read(1).word(at: Page.schemaCookie) &- stamp < Self.stampWidth
    }

    /// Returns `false` while the file is locked.
    private func changeFirstPage(_ change: (inout [UInt8]) -> Void) throws(PageFailure) -> Bool {
        let file: PageFile = try file
        guard var writer = try file.beginWriting() else { return false }
        var first: [UInt8] = try file.read(1)
        change(&first)
        try writer.append(first, number: 1, committing: file.pageCount)
        return true
    }

    // MARK: - Spools

    package func spool(of pages: [UInt32]) throws(PageFailure) -> SpoolFile {
        let spool: SpoolFile = try SpoolFile(at: path + "-mesh-spool")
        for number in pages { try spool.append(number.bigEndianBytes + file.read(number)) }
        return spool
    }

    package func byteCount(of spool: SpoolFile) -> Int { spool.byteCount }

    package func read(_ range: Range<Int>, of spool: SpoolFile) throws(PageFailure) -> [UInt8] { try spool.read(range) }

    package func append(_ bytes: [UInt8], to spool: SpoolFile) throws(PageFailure) { try spool.append(bytes) }

    private func entry(_ index: Int, of spool: SpoolFile, pageSize: Int) throws(PageFailure) -> (UInt32, [UInt8]) {
        let bytes: [UInt8] = try spool.read(index * (4 + pageSize)..<(index + 1) * (4 + pageSize))
        return (bytes.word(at: 0), Array(bytes[4...]))
    }

    package func hashes(in spool: SpoolFile, pageSize: Int) throws(PageFailure) -> [PageChanges.Page] {
        try (0..<spool.byteCount / (4 + pageSize)).map { index throws(PageFailure) in
            let (number, page) = try entry(index, of: spool, pageSize: pageSize)
            return (number, Page.hash(page, number: number))
        }
    }

    package func install(_ spool: SpoolFile, of transfer: Transfer) throws(PageFailure) -> Bool {
        if try file.pageSize != transfer.pageSize { try recreate(pageSize: transfer.pageSize) }
        let file: PageFile = try file
        guard var writer = try file.beginWriting() else { return false }
        var first: [UInt8] = try file.read(1)
        // Only a cookie that it has never seen makes every open connection read the schema again.
        let cookie: UInt32 = first.word(at: Page.schemaCookie) &+ (transfer.changesSchema ? 1 : 0)
        for index in 0..<spool.byteCount / (4 + transfer.pageSize) {
            let (number, page) = try entry(index, of: spool, pageSize: transfer.pageSize)
            if number == 1 { first = page } else { try writer.append(page, number: number, committing: nil) }
        }
        first[Page.writeVersion] = Page.versions.readOnly
        first.setWord(cookie, at: Page.schemaCookie)
        try writer.append(first, number: 1, committing: transfer.pageCount)
        return true
    }

    /// Replaces the file by an empty one, because the size of the pages cannot change in WAL mode.
    private func recreate(pageSize: Int) throws(PageFailure) {
        let isEmpty: Bool = try opened.take()?.removeAll() == true
        opened = try PageFile(path, newPageSize: pageSize)
        guard isEmpty else {
            throw PageFailure("the writer's pages have another size; close the programs that have this file open")
        }
        _ = try setWritable(false)
    }

    // MARK: - Other files

    package func keepCopy() throws(PageFailure) -> String {
        let prefix: String = path + Self.copySuffix
        var count: Int = 1
        while unsafe access(prefix + "\(count)", F_OK) == 0 { count += 1 }
        let temporary: String = path + "-mesh-copy"
        defer { _ = unsafe unlink(temporary) }
        let copy: SpoolFile = try SpoolFile(at: temporary, keepsName: true)
        for index in 0..<(try file.pageCount) {
            var page: [UInt8] = try file.read(UInt32(index + 1))
            // With a rollback journal, reading the copy creates no further files.
            if index == 0 { (page[Page.writeVersion], page[Page.writeVersion + 1]) = (1, 1) }
            try copy.append(page)
        }
        try copy.finish(as: prefix + "\(count)")
        SidecarFile.inheritPermissions(prefix + "\(count)", from: path)
        return prefix + "\(count)"
    }

    package func discardCopyIfContained(_ name: String) -> Bool {
        unsafe (try? PageConnection(path).hasAllRows(of: name)) == true && unlink(name) == 0
    }

    package func save(_ record: RoleRecord) throws(PageFailure) { try saveRecord(record) }

    package func randomNumber() -> UInt64 { .random(in: 1 ... .max) }
}
