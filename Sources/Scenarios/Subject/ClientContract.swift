/// What the clients that a campaign generates may ask of a subject.
///
/// ```swift
/// static var clientContract: ClientContract { ClientContract(longestValue: 512, retries: .byRequestID) }
/// ```
public struct ClientContract: Equatable, Sendable {
    /// How a subject recognises a write that it has seen before, at any of its nodes.
    public enum Retries: Sendable {
        /// It does not, so clients never send a request twice.
        case never
        /// By the id of the request.
        case byRequestID
        /// By the session and the sequence number of the request, as with `sessions on`.
        case inSessions
    }

    /// The most bytes to which a value is padded; without padding it has about ten.
    public var longestValue: Int
    /// Whether a `put` or a `cas` may write a value without bytes.
    public var allowsEmptyValues: Bool
    public var retries: Retries

    public init(longestValue: Int = 4_096, allowsEmptyValues: Bool = true, retries: Retries = .never) {
        self.longestValue = longestValue
        self.allowsEmptyValues = allowsEmptyValues
        self.retries = retries
    }
}
