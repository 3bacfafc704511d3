extension Channel {
    /// One edit in the history of a channel.
    public struct Revision: Hashable, Sendable {
        /// What an edit does, and to which type of CRDT; a value is `nil` if compaction has erased it.
        public enum Action: Hashable, Sendable {
            /// Writes a register.
            case write(Bytes?)
            /// Empties a register.
            case clear
            /// Adds to a counter.
            case add(Int64)
            /// Resets a counter.
            case reset
            /// Inserts into a set.
            case insert(Bytes)
            /// Removes from a set.
            case remove(Bytes)
            /// Appends to a log.
            case append(Bytes?)
            /// Inserts UTF-8 into a text.
            case insertText(Bytes)
            /// Removes from a text.
            case removeText(byteCount: Int)
            /// Inserts into a list.
            case insertElements([Bytes?])
            /// Removes from a list.
            case removeElements(count: Int)
        }

        /// It names the author.
        public let id: EntryID
        /// The time on the author's clock, or just after that of an edit that the author had seen.
        public let time: Stamp
        /// When the edit was made: its ``time``, or its author's if another clock has moved that by over a minute.
        public let date: Stamp
        public let stream: Bytes
        /// The keys of the maps around the CRDT, outermost first.
        public let keys: [Bytes]
        public let action: Action
    }
}

extension Channel.Revision.Action {
    /// The words with which the command line and HTTP make such an edit.
    package var words: (type: StaticString, operation: StaticString) {
        switch self {
        case .write: ("register", "write")
        case .clear: ("register", "clear")
        case .add: ("counter", "add")
        case .reset: ("counter", "reset")
        case .insert: ("set", "insert")
        case .remove: ("set", "remove")
        case .append: ("log", "append")
        case .insertText: ("text", "insert")
        case .removeText: ("text", "remove")
        case .insertElements: ("list", "insert")
        case .removeElements: ("list", "remove")
        }
    }

    package var values: [Bytes?] {
        switch self {
        case .write(let value), .append(let value): [value]
        case .insert(let value), .remove(let value), .insertText(let value): [value]
        case .insertElements(let values): values
        case .clear, .add, .reset, .removeText, .removeElements: []
        }
    }

    /// What it adds to a counter, or how much it removes from a text or a list.
    package var amount: Int64? {
        switch self {
        case .add(let amount): amount
        case .removeText(let count), .removeElements(let count): Int64(count)
        case .write, .clear, .reset, .insert, .remove, .append, .insertText, .insertElements: nil
        }
    }
}
