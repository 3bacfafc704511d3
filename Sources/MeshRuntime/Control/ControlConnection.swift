import Glibc
import MeshCore

/// A client of the control interface: its input, its open requests and its output.
struct ControlConnection {
    /// The most open requests of a client, 128; further ones wait in the socket.
    static let requestLimit = 128
    /// The most bytes that wait for a slow client, 4 MiB; beyond it nothing more is read from it.
    static let outputLimit = 4 << 20

    let descriptor: Int32
    /// Distinguishes this connection from an earlier one with the same descriptor.
    let serial: UInt64
    /// Whether the client may change something.
    let mayWrite: Bool
    private var input: ArraySlice<UInt8> = []
    private var output: [UInt8] = []
    private var written = 0
    /// In the order of the requests; `nil` for an open one.
    private var answers: [HTTPResponse?] = []
    private var firstAnswer: UInt64 = 0
    private var lastRequest: UInt64 = 0
    private var staysOpen = true
    private var hasEnded = false
    /// Whether the client was told to send the body of its request.
    private var hasContinued = false
    /// Whether there is news since the last attempt to write.
    private var isTouched = false
    /// The events that the system was last asked to report.
    var isWatched = (forNews: true, forRoom: false)
    /// The changes that this client follows, once it has requested them.
    var follower: Follower?

    init(_ descriptor: Int32, serial: UInt64, mayWrite: Bool) {
        self.descriptor = descriptor
        self.serial = serial
        self.mayWrite = mayWrite
    }

    var wantsToWrite: Bool { written < output.count }
    var wantsToRead: Bool {
        !hasEnded && answers.count < Self.requestLimit && output.count < Self.outputLimit
            && input.count <= HTTPRequest.headByteLimit + HTTPRequest.bodyByteLimit
    }
    /// Whether the client still expects output.
    var isWaiting: Bool { wantsToWrite || !answers.isEmpty }
    /// Whether the connection is finished.
    var isOver: Bool { !wantsToWrite && answers.isEmpty && follower == nil && (hasEnded || !staysOpen) }

    /// Reads the available input.
    ///
    /// - Parameter buffer: Memory that all clients share.
    /// - Returns: `false` if the connection is broken.
    mutating func read(by buffer: inout [UInt8]) -> Bool {
        guard wantsToRead else { return true }
        let state = Sockets.read(descriptor, by: &buffer) { bytes in
            if input.isEmpty { input = Array(bytes)[...] } else { input += bytes }
            return wantsToRead
        }
        if state == .closed {
            hasEnded = true
            follower = nil
        }
        return state == .open || state == .closed
    }

    /// Takes the next complete request, with the number for its answer.
    mutating func nextRequest() -> (request: HTTPRequest, number: UInt64)? {
        guard staysOpen, follower == nil, answers.count < Self.requestLimit, !input.isEmpty else { return nil }
        do throws(HTTPRequest.Malformed) {
            var isAwaited = false
            guard let request = try HTTPRequest.take(from: &input, isAwaited: &isAwaited) else {
                if isAwaited, !hasContinued, answers.isEmpty {
                    hasContinued = true
                    output += "HTTP/1.1 100 Continue\r\n\r\n".utf8
                }
                return nil
            }
            hasContinued = false
            staysOpen = request.staysOpen
            lastRequest += 1
            answers.append(nil)
            return (request, lastRequest)
        } catch {
            // The start of the next request is unknown.
            staysOpen = false
            input = []
            lastRequest += 1
            answers.append(HTTPResponse(error.status, error.reason))
            writeAnswers()
            return nil
        }
    }

    /// Adds the answer to a request; it is sent after those to all earlier requests.
    ///
    /// - Parameter response: `nil` only reports that the follower has changes.
    /// - Returns: Whether it is meant for this connection, and the first news since ``write()``.
    mutating func take(_ response: HTTPResponse?, to number: UInt64, of serial: UInt64) -> Bool {
        guard serial == self.serial else { return false }
        if let response, number > firstAnswer, number <= lastRequest {
            answers[Int(number - firstAnswer) - 1] = response
            writeAnswers()
        }
        defer { isTouched = true }
        return !isTouched
    }

    private mutating func writeAnswers() {
        while case .some(.some) = answers.first, let response = answers.removeFirst() {
            firstAnswer += 1
            if response.isOpenEnded { staysOpen = false }
            response.write(to: &output, staysOpen: staysOpen || !answers.isEmpty)
        }
    }

    /// Writes changes as lines, as long as the client reads them.
    mutating func writeChanges() {
        // The node may report changes before the head of the answer is written.
        guard let follower, answers.isEmpty else { return }
        while output.count - written < Self.outputLimit, let change = follower.take() {
            let value: JSON = change.value.map { .bytes($0) } ?? .null
            output += "\(["key": .bytes(change.key), "value": value] as JSON)\n".utf8
        }
        while output.count - written < Self.outputLimit, let (letter, isToAll) = follower.takeLetter() {
            let line: JSON = [
                "from": .node(letter.id.origin), "id": .text("\(letter.id)"), "toAll": .flag(isToAll),
                "path": .list(letter.path.map { .node($0) }), "text": .bytes(letter.payload),
            ]
            output += "\(line)\n".utf8
        }
        while output.count - written < Self.outputLimit, let line = follower.takeLine() { output += line }
        if follower.hasEnded, output.count - written < Self.outputLimit { self.follower = nil }
    }

    /// Sends waiting output, as much as the client accepts.
    ///
    /// - Returns: `false` if the connection is broken.
    mutating func write() -> Bool {
        isTouched = false
        guard Sockets.write(output, from: &written, to: descriptor) == .open else { return false }
        guard written == output.count else { return true }
        output.removeAll(keepingCapacity: output.capacity <= 64 << 10)
        written = 0
        return true
    }
}
