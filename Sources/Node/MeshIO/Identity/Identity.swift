import COpenSSL
import Glibc
import MeshCore

/// A node's identity: an Ed25519 key pair, kept in a file that only its owner can read.
///
/// The file is a PKCS #8 private key in PEM format, as written by `openssl genpkey -algorithm ed25519`. Anyone who has
/// the file can act as the node; if it is lost, the node must join again under a new identity. A line before the key
/// contains the public key as a check, because almost any corruption of a private key yields another valid key. A file
/// without that line is accepted.
public struct Identity: Sendable {
    /// The key by which other nodes identify this node.
    public let publicKey: PublicKey
    let key: PrivateKey

    /// Creates a new identity in memory.
    ///
    /// Traps if OpenSSL cannot generate Ed25519 keys; ``create(at:)`` throws instead.
    public init() {
        do { self = try Self.make() } catch { fatalError("\(error)") }
    }

    package static func make() throws(IdentityError) -> Identity {
        while true {
            var made: OpaquePointer?
            let context = unsafe EVP_PKEY_CTX_new_id(EVP_PKEY_ED25519, nil)
            defer { unsafe EVP_PKEY_CTX_free(context) }
            guard unsafe context != nil, unsafe EVP_PKEY_keygen_init(context) == 1,
                unsafe EVP_PKEY_keygen(context, &made) == 1, let made = unsafe made
            else {
                let message = "OpenSSL cannot generate an Ed25519 key; try \"openssl genpkey -algorithm ed25519\""
                throw .file(.system(path: "\(message) (\(PrivateKey.lastErrorReason))", number: ENOTSUP))
            }
            // One key in 2^64 has the reserved id 0.
            if let identity = unsafe Identity(owning: made) { return identity }
        }
    }

    /// Takes ownership of an OpenSSL key; `nil` if it is of another type.
    init?(owning pointer: OpaquePointer) {
        let key = unsafe PrivateKey(owning: pointer)
        guard let publicKey = unsafe PublicKey(ofKey: pointer) else { return nil }
        self.key = key
        self.publicKey = publicKey
    }

    /// Creates a new identity in a new file, with mode 0600.
    public static func create(at path: String) throws(IdentityError) -> Identity {
        let identity = try make()
        try writePrivateFile(Array("\(identity.publicKey)\n".utf8) + identity.key.pem, at: path)
        return identity
    }

    static func writePrivateFile(_ text: [UInt8], at path: String) throws(IdentityError) {
        let file = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else {
            throw errno == EEXIST ? .exists(path: path) : .file(FileError(errno, at: path))
        }
        defer { _ = close(file) }
        do throws(FileError) {
            try FileLane.writeAll(text, to: file, at: 0, path)
            guard fsync(file) == 0 else { throw FileError(errno, at: path) }
            try FileDirectory.syncName(of: path)
        } catch {
            _ = unsafe unlink(path)
            throw .file(error)
        }
    }

    /// Reads the identity in a file; use ``KeyFile`` for a key that has a passphrase or is kept elsewhere.
    ///
    /// - Throws: ``IdentityError/exposed(path:mode:)`` if other users can access the file. Group access is allowed,
    ///   because Kubernetes provides secrets that way and assigns every file of a volume to the pod's group at each
    ///   mount.
    public static func load(from path: String) throws(IdentityError) -> Identity {
        let text = try readPrivateFile(at: path)
        let file = KeyFile(path: path, text: text)
        guard !file.isEncrypted, file.target == nil else {
            let message = "\(path): the key has a passphrase or is kept elsewhere; read it with KeyFile"
            throw .file(.system(path: message, number: ENOTSUP))
        }
        return try Identity(parsing: text, from: path)
    }

    static func readPrivateFile(at path: String) throws(IdentityError) -> TextFile {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else {
            throw errno == ENOENT ? .missing(path: path) : .file(FileError(errno, at: path))
        }
        defer { _ = close(file) }
        var status = stat()
        guard unsafe fstat(file, &status) == 0 else { throw .file(FileError(errno, at: path)) }
        let mode = status.st_mode & 0o777
        guard mode & 0o007 == 0 else { throw .exposed(path: path, mode: mode) }
        if mode & 0o020 != 0 { _ = fchmod(file, 0o600) }
        var text = [UInt8](repeating: 0, count: 4_096)
        let count = unsafe read(file, &text, text.count)
        guard count >= 0 else { throw .file(FileError(errno, at: path)) }
        do { return try TextFile(Array(text.prefix(count))) } catch { throw .file(.explained(error.message(in: path))) }
    }

    /// Parses the content of a file without a passphrase.
    init(parsing text: TextFile, from path: String) throws(IdentityError) {
        let pem = TextFile.content(of: text.lines)
        guard let key = unsafe PrivateKey.pointer(pem: pem), let identity = unsafe Identity(owning: key) else {
            // An OpenSSL that cannot generate such keys cannot read them either; report that instead of blaming the
            // file.
            _ = try Self.make()
            throw .notAPrivateKey(path: path)
        }
        guard identity.matchesFirstLine(of: text) else { throw .damaged(path: path) }
        self = identity
    }

    /// Whether a key file begins with this identity's public key, or with none.
    func matchesFirstLine(of text: TextFile) -> Bool {
        let first = text.lines.first ?? []
        return first.starts(with: "-----BEGIN ".utf8) || first.elementsEqual(publicKey.description.utf8)
    }

    /// Creates a 64-byte signature that `PublicKey.verifies(_:of:)` can verify.
    public func sign(_ bytes: [UInt8]) -> [UInt8] {
        let context = unsafe EVP_MD_CTX_new()
        defer { unsafe EVP_MD_CTX_free(context) }
        var signature = [UInt8](repeating: 0, count: 64)
        var count = signature.count
        let isSigned =
            unsafe EVP_DigestSignInit(context, nil, nil, nil, key.pointer) == 1
            && EVP_DigestSign(context, &signature, &count, bytes, bytes.count) == 1
        invariant(isSigned && count == 64, "an Ed25519 key signs anything")
        return signature
    }
}

/// An immutable private key, which OpenSSL stores and wipes on deallocation.
@safe final class PrivateKey: @unchecked Sendable {
    let pointer: OpaquePointer

    init(owning pointer: OpaquePointer) { unsafe self.pointer = pointer }

    deinit { unsafe EVP_PKEY_free(pointer) }

    /// OpenSSL's reason for its last failure, such as a configuration that allows only FIPS 140 algorithms.
    static var lastErrorReason: String {
        let reason = unsafe ERR_reason_error_string(ERR_peek_last_error()).map { unsafe String(cString: $0) }
        ERR_clear_error()
        return reason ?? "unknown error"
    }

    var pem: [UInt8] {
        let memory = unsafe BIO_new(BIO_s_mem())
        defer { unsafe BIO_free(memory) }
        let isWritten = unsafe PEM_write_bio_PrivateKey(memory, pointer, nil, nil, 0, nil, nil) == 1
        invariant(isWritten, "a key that is held can be written")
        var text = [UInt8](repeating: 0, count: 1_024)
        let count = unsafe BIO_read(memory, &text, Int32(text.count))
        return Array(text.prefix(Int(count)))
    }

    /// Parses a PEM file; rejects keys with a passphrase.
    static func pointer(pem: [UInt8]) -> OpaquePointer? {
        let memory = unsafe BIO_new_mem_buf(pem, Int32(pem.count))
        defer { unsafe BIO_free(memory) }
        let key = unsafe PEM_read_bio_PrivateKey(memory, nil, { _, _, _, _ in -1 }, nil)
        ERR_clear_error()
        return unsafe key
    }
}
