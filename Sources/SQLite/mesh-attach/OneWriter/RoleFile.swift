import FoundationEssentials
import MeshCore
import MeshFollowers
import MeshRuntime
import SQLitePages

/// The file `DATABASE-mesh-role`, with the name and the role of a database that has one writer.
struct RoleFile {
    static let suffix: String = "-mesh-role"
    private static let layout: ChecksummedContent = ChecksummedContent(magic: "meshrol", version: 2)
    private static let firstLayout: ChecksummedContent = ChecksummedContent(magic: "meshrol", version: 1)

    let name: String
    /// Identifies the database file for which the record was written.
    var owner: FileIdentity = FileIdentity(inode: 0, creationTime: 0)
    var record: RoleRecord

    static func exists(beside database: String) -> Bool { FileManager.default.fileExists(atPath: database + suffix) }

    static func read(beside database: String) throws -> RoleFile? {
        guard let content = try WholeFile.read(database + suffix) else { return nil }
        do throws(ChecksummedContent.Failure) {
            // The version follows the seven bytes of the magic.
            let isFirst: Bool = content.dropFirst(7).first == 1
            return try (isFirst ? firstLayout : layout).decoded(content) { reader throws(WireError) in
                RoleFile(
                    name: String(decoding: try reader.bytes(limit: AttachmentRelay.nameLimit).storage, as: UTF8.self),
                    owner: FileIdentity(inode: try reader.number(), creationTime: try reader.signed()),
                    record: try RoleRecord(from: &reader, hasPositions: !isFirst))
            }
        } catch {
            guard error == .damaged else { throw PageFailure("\(database + suffix) was written by a newer mesh") }
            throw PageFailure("\(database + suffix) is damaged; delete it, and attach with --name")
        }
    }

    func save(beside database: String) throws(PageFailure) {
        let content: [UInt8] = Self.layout.encoded { output in
            output.bytes(Bytes(name))
            output.number(owner.inode)
            output.signed(owner.creationTime)
            record.encode(into: &output)
        }
        do { try WholeFile.replace(database + Self.suffix, with: content) } catch { throw PageFailure("\(error)") }
        SidecarFile.inheritPermissions(database + Self.suffix, from: database)
    }
}
