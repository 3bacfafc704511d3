/// The reason why a key cannot be used; its description says how to fix the problem.
public enum IdentityError: Error, Hashable, Sendable {
    /// A new key would overwrite an existing one.
    case exists(path: String)
    case missing(path: String)
    /// Users other than the owner and the group can access the private key.
    case exposed(path: String, mode: UInt32)
    case notAPrivateKey(path: String)
    /// The private key does not match the public one in the first line.
    case damaged(path: String)
    /// The string is not a public key, or contains a typo.
    case notAKey(text: String)
    /// The string is not a join token, or contains a typo.
    case notAToken
    /// The file cannot be read or written.
    case file(FileError)
}

extension IdentityError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .exists(let path): "\(path): this file already contains a key; choose another file for a new one"
        case .missing(let path): "\(path): there is no key; create one with `mesh init`"
        case .exposed(let path, let mode):
            "\(path): other users can read this private key (mode \(String(mode, radix: 8))); run chmod 600 \(path)"
        case .notAPrivateKey(let path):
            "\(path): is not an Ed25519 private key in PEM format; create one with `mesh init`"
        case .damaged(let path):
            "\(path): is damaged: the private key does not match the first line; restore a copy, or join as a new node"
        case .notAKey(let text):
            "\"\(text)\" is not a public key: it must have 56 letters and digits; `mesh keys` prints the key of a node"
        case .notAToken: "this join token is invalid or incomplete; create a new one with `mesh token`"
        case .file(let error): error.description
        }
    }
}
