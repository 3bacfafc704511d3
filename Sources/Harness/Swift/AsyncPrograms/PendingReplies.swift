import Synchronization

/// Matches replies to the tasks that await them, by key.
///
/// ```swift
/// let value = await replies.ask(id) { node.send(.ask(key, id), to: server) }
/// // elsewhere: replies.give(value, for: id)
/// ```
///
/// Every task that awaits the same key receives the reply.
public final class PendingReplies<Key: Hashable & Sendable, Answer: Sendable>: Sendable {
    private let mailboxes = Mutex<[Key: [Mailbox<Answer>]]>([:])

    public init() {}

    /// Sends a request and awaits the reply; returns `nil` if the task is cancelled.
    ///
    /// - Parameter send: Sends the request. The task is registered first, so even an immediate reply is not missed.
    public func ask(_ key: Key, _ send: () -> Void) async -> Answer? {
        let mailbox = Mailbox<Answer>()
        mailboxes.withLock { $0[key, default: []].append(mailbox) }
        defer { remove(mailbox, for: key) }
        send()
        return await mailbox.take()
    }

    /// Awaits the reply to a request that another task sends later; returns `nil` if the task is cancelled.
    ///
    /// A reply that arrived before this call is lost. Use ``ask(_:_:)`` to avoid that race.
    public func next(for key: Key) async -> Answer? { await ask(key) {} }

    /// Delivers a reply, or drops it if no task awaits the key.
    public func give(_ answer: Answer, for key: Key) {
        for mailbox in mailboxes.withLock({ $0.removeValue(forKey: key) }) ?? [] { mailbox.put(answer) }
    }

    private func remove(_ mailbox: Mailbox<Answer>, for key: Key) {
        mailboxes.withLock { mailboxes in
            mailboxes[key]?.removeAll { $0 === mailbox }
            if mailboxes[key]?.isEmpty == true { mailboxes[key] = nil }
        }
    }
}
