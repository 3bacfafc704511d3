import Foundation
import Synchronization

/// The standard input of `mesh run`, which every run gets in the same pieces.
final class SharedInput: Sendable {
    private static let pieceLimit: Int = 1 << 16

    /// An empty piece is the end.
    private let state: Mutex<(pieces: [[UInt8]], unread: [UInt8])> = Mutex(([], []))

    /// Returns a line, or 64 KiB of a longer one, however the bytes arrive.
    func piece(_ index: Int) -> [UInt8] {
        state.withLock { state in
            while index == state.pieces.count {
                let isFull: Bool = state.unread.count >= Self.pieceLimit
                let end: Int? = state.unread.prefix(Self.pieceLimit).firstIndex(of: 10)
                if let end = end ?? (isFull ? Self.pieceLimit - 1 : nil) {
                    state.pieces.append(Array(state.unread[...end]))
                    state.unread.removeFirst(end + 1)
                    continue
                }
                var buffer: [UInt8] = Array(repeating: 0, count: 4_096)
                let count: Int = unsafe read(STDIN_FILENO, &buffer, buffer.count)
                state.unread += buffer.prefix(max(count, 0))
                if count <= 0 { state = (state.pieces + [state.unread], []) }
            }
            return state.pieces[index]
        }
    }
}
