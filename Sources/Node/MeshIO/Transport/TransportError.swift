import Glibc

/// The reason why a transport cannot start; its description says how to fix the problem.
public enum TransportError: Error, Hashable, Sendable {
    case notAnAddress(text: String)
    case notAContact(text: String)
    /// The host is unknown.
    case unknownHost(Address)
    /// Another process uses the address.
    case inUse(Address)
    /// The address does not belong to this machine.
    case notOurs(Address)
    /// The user may not listen on this address.
    case permission(Address)
    /// The file with the trusted keys cannot be read or written.
    case file(FileError)
    /// The file with the trusted keys does not match its checksum.
    case damaged(path: String)
    /// Any other system error, with its `errno`.
    case system(doing: String, number: Int32)

    /// Classifies a system error from opening a listener.
    init(listening address: Address, _ number: Int32) {
        switch number {
        case EADDRINUSE: self = .inUse(address)
        case EADDRNOTAVAIL: self = .notOurs(address)
        case EACCES, EPERM: self = .permission(address)
        default: self = .system(doing: "listening on \(address)", number: number)
        }
    }
}

extension TransportError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .notAnAddress(let text):
            "\"\(text)\" is not an address; write host:port, such as 127.0.0.1:7001 or [::1]:7001"
        case .notAContact(let text): "\"\(text)\" is not a peer; write its public key and address, KEY@host:port"
        case .unknownHost(let address): "\(address): unknown host; check the name, or write its IP address"
        case .inUse(let address): "\(address): another process uses this port; stop it, or choose another port"
        case .notOurs(let address):
            "\(address): this machine does not have this address; 0.0.0.0 or [::] means all of its addresses"
        case .permission(let address): "\(address): permission denied; only root can use ports below 1024"
        case .file(let error): error.description
        case .damaged(let path):
            "\(path): is damaged, was edited or is not UTF-8; remove it, and the other members "
                + "will send the trusted and revoked keys again. If none of the nodes in the setting \"peers\" is a "
                + "member any more, name one with \"mesh keys FOLDER --trust KEY\""
        case .system(let doing, let number): "\(doing): \(unsafe String(cString: strerror(number)))"
        }
    }
}
