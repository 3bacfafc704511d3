import COpenSSL
import Glibc
import MeshCore

/// A file with a node's private key, which may be protected by a passphrase or refer to a file elsewhere.
///
/// ```swift
/// try KeyFile.create(Identity(), at: "key", passphrase: passphrase)
/// let file = try KeyFile(path: "key")
/// print(file.publicKey)                                    // needs no passphrase
/// let identity = try file.identity(passphrase: passphrase)
/// ```
///
/// The first line is the public key. The rest is a PKCS #8 key in PEM format, or the line `file PATH`. A protected key
/// is encrypted with scrypt and AES-256-CBC, and `openssl pkey` can read it.
public struct KeyFile: Sendable {
    /// The reason why a key file cannot be used.
    public enum Failure: Error, Hashable, Sendable {
        /// The file is missing, unreadable or not a key.
        case unusable(IdentityError)
        /// The key is protected, and no passphrase was given.
        case passphraseNeeded(path: String)
        /// The passphrase is wrong, or the encrypted key is damaged; the two cannot be told apart.
        case wrongPassphrase(path: String)
        /// A new passphrase is empty.
        case emptyPassphrase
        /// The file to which `path` refers is missing, or holds another key.
        case brokenReference(path: String, target: String)
    }

    private static let referencePrefix: String = "file "
    private static let encryptedHeader: String = "-----BEGIN ENCRYPTED PRIVATE KEY-----"

    /// The path as the caller gave it.
    public let path: String
    /// The public key in the first line; `nil` for a file without one, such as `openssl genpkey` writes.
    ///
    /// Only ``identity(passphrase:)`` checks that it matches the private key.
    public let publicKey: PublicKey?
    /// The file elsewhere that holds the private key; `nil` if this one does.
    public let target: String?
    /// Whether this file holds a key that needs a passphrase.
    let isEncrypted: Bool
    private let text: TextFile

    /// Reads a file, without following its reference or decrypting it.
    public init(path: String) throws(Failure) {
        do { self.init(path: path, text: try Identity.readPrivateFile(at: path)) } catch { throw .unusable(error) }
    }

    init(path: String, text: TextFile) {
        let lines = text.strings.filter { !$0.isEmpty }
        self.path = path
        self.text = text
        self.publicKey = lines.first.flatMap { try? PublicKey($0) }
        let isReference = publicKey != nil && lines.count == 2 && lines[1].hasPrefix(Self.referencePrefix)
        self.target = isReference ? String(lines[1].dropFirst(Self.referencePrefix.count)) : nil
        self.isEncrypted = lines.contains { $0 == Self.encryptedHeader }
    }

    /// Returns the file that holds the private key: this one, or its target.
    public func resolved() throws(Failure) -> KeyFile {
        guard let target else { return self }
        let file: KeyFile
        do { file = try KeyFile(path: target) } catch {
            guard case .unusable(.missing) = error else { throw error }
            throw .brokenReference(path: path, target: target)
        }
        guard file.target == nil, file.publicKey ?? publicKey == publicKey else {
            throw .brokenReference(path: path, target: target)
        }
        return file
    }

    /// Returns whether the private key needs a passphrase.
    public func needsPassphrase() throws(Failure) -> Bool { try resolved().isEncrypted }

    /// Returns the identity; the passphrase is ignored unless the key needs one.
    public func identity(passphrase: [UInt8]? = nil) throws(Failure) -> Identity {
        let file = try resolved()
        let identity: Identity
        if file.isEncrypted {
            guard let passphrase else { throw .passphraseNeeded(path: file.path) }
            let pem = TextFile.content(of: file.text.lines)
            guard let key = unsafe PrivateKey.pointer(pem: pem, passphrase: passphrase) else {
                throw .wrongPassphrase(path: file.path)
            }
            guard let found = unsafe Identity(owning: key) else { throw .unusable(.notAPrivateKey(path: file.path)) }
            guard found.matchesFirstLine(of: file.text) else { throw .unusable(.damaged(path: file.path)) }
            identity = found
        } else {
            do { identity = try Identity(parsing: file.text, from: file.path) } catch { throw .unusable(error) }
        }
        if let target, identity.publicKey != publicKey { throw .brokenReference(path: path, target: target) }
        return identity
    }

    /// Saves an identity in a new file with mode 0600, encrypted if there is a passphrase.
    public static func create(_ identity: Identity, at path: String, passphrase: [UInt8]? = nil) throws(Failure) {
        let text = try content(identity, passphrase, path)
        do { try Identity.writePrivateFile(text, at: path) } catch { throw .unusable(error) }
    }

    /// Replaces a file with an identity atomically, so that a crash leaves the old key file or the new one.
    public static func replace(_ path: String, with identity: Identity, passphrase: [UInt8]?) throws(Failure) {
        let text = try content(identity, passphrase, path)
        do { try WholeFile.replace(path, with: text) } catch { throw .unusable(.file(error)) }
    }

    /// Creates or atomically replaces a file with a reference to the key in `target`, an absolute path.
    package static func writeReference(at path: String, to target: String, key: PublicKey) throws(Failure) {
        let text = Array("\(key)\n\(referencePrefix)\(target)\n".utf8)
        guard let written = try? TextFile(text), KeyFile(path: path, text: written).target == target else {
            throw .unusable(.file(.system(path: target, number: EINVAL)))
        }
        do { try WholeFile.replace(path, with: text) } catch { throw .unusable(.file(error)) }
    }

    private static func content(_ identity: Identity, _ passphrase: [UInt8]?, _ path: String) throws(Failure) -> [UInt8]
    {
        let firstLine = Array("\(identity.publicKey)\n".utf8)
        guard let passphrase else { return firstLine + identity.key.pem }
        guard !passphrase.isEmpty else { throw .emptyPassphrase }
        guard let pem = identity.key.pem(passphrase: passphrase) else {
            let text = "\(path): OpenSSL cannot encrypt the key (\(PrivateKey.lastErrorReason))"
            throw .unusable(.file(.system(path: text, number: ENOTSUP)))
        }
        return firstLine + pem
    }
}

extension KeyFile.Failure: CustomStringConvertible {
    public var description: String {
        switch self {
        case .unusable(let error): error.description
        case .passphraseNeeded(let path): "\(path): this key is protected by a passphrase"
        case .wrongPassphrase(let path): "\(path): the passphrase is wrong, or the file is damaged"
        case .emptyPassphrase: "the passphrase is empty"
        case .brokenReference(let path, let target):
            "\(path): the private key should be in \(target), which is missing or holds another key; put it back"
        }
    }
}

// MARK: - Encrypted PKCS #8

extension PrivateKey {
    /// The key encrypted under a passphrase; `nil` if OpenSSL fails.
    ///
    /// The cost of scrypt, N = 2^14, r = 8 and p = 5, is the setting of OWASP's Password Storage Cheat Sheet that fits
    /// the 32 MiB within which OpenSSL reads a key.
    fileprivate func pem(passphrase: [UInt8]) -> [UInt8]? {
        guard let plain = unsafe EVP_PKEY2PKCS8(pointer) else { return nil }
        defer { unsafe PKCS8_PRIV_KEY_INFO_free(plain) }
        guard let scheme = unsafe PKCS5_pbe2_set_scrypt(EVP_aes_256_cbc(), nil, 16, nil, 1 << 14, 8, 5) else {
            return nil
        }
        let characters = passphrase.map { CChar(truncatingIfNeeded: $0) }
        guard let encrypted = unsafe PKCS8_set0_pbe(characters, Int32(characters.count), plain, scheme) else {
            unsafe X509_ALGOR_free(scheme)
            return nil
        }
        defer { unsafe X509_SIG_free(encrypted) }
        let memory = unsafe BIO_new(BIO_s_mem())
        defer { unsafe BIO_free(memory) }
        guard unsafe PEM_write_bio_PKCS8(memory, encrypted) == 1 else { return nil }
        var text = [UInt8](repeating: 0, count: 1_024)
        let count = unsafe BIO_read(memory, &text, 1_024)
        return count > 0 ? Array(text.prefix(Int(count))) : nil
    }

    fileprivate static func pointer(pem: [UInt8], passphrase: [UInt8]) -> OpaquePointer? {
        defer { ERR_clear_error() }
        let memory = unsafe BIO_new(BIO_s_mem())
        defer { unsafe BIO_free(memory) }
        guard unsafe BIO_write(memory, pem, Int32(pem.count)) == pem.count,
            let encrypted = unsafe PEM_read_bio_PKCS8(memory, nil, { _, _, _, _ in -1 }, nil)
        else { return nil }
        defer { unsafe X509_SIG_free(encrypted) }
        let characters = passphrase.map { CChar(truncatingIfNeeded: $0) }
        guard let plain = unsafe PKCS8_decrypt(encrypted, characters, Int32(characters.count)) else { return nil }
        defer { unsafe PKCS8_PRIV_KEY_INFO_free(plain) }
        return unsafe EVP_PKCS82PKEY(plain)
    }
}
