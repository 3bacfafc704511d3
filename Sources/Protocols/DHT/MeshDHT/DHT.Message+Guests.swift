extension DHT.Message {
    /// Whether a member takes this message from a guest of a room, which is only a client.
    package func isAllowedFromGuest(mayWrite: Bool) -> Bool {
        switch self {
        case .find(let find): mayWrite || find.reserves == 0
        case .store: mayWrite
        case _: false
        }
    }
}
