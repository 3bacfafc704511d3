// One data channel connection that echoes every message, for tests against other implementations of WebRTC.
//
//   webrtc-echo offer|answer [SERVER...]
//
// Each line of input and output is a word and its text, in which "|" stands for a line break. The input words are
// "description" and "candidate"; the output adds "gathered", "route", "opened" and "closed". The end of the input
// closes the connection.
import Glibc
import MeshWebRTC
import Synchronization

func say(_ word: String, _ text: String = "") {
    let line = Array("\(word) \(text.split(whereSeparator: \.isNewline).joined(separator: "|"))\n".utf8)
    _ = unsafe write(STDOUT_FILENO, line, line.count)
}

func run() throws(WebRTCError) {
    let isOfferer = CommandLine.arguments.dropFirst().first == "offer"
    var settings = PeerConnection.Settings()
    for url in CommandLine.arguments.dropFirst(2) { settings.servers.append(try ICEServer(url)) }
    let shared = Mutex<PeerConnection?>(nil)
    let connection = try PeerConnection(settings) { event in
        switch event {
        case .described(let text): say("description", text)
        case .candidate(let candidate): say("candidate", "\(candidate)")
        case .opened(let local, let remote): say("opened", "\([local, remote])")
        case .received(let bytes, let isReliable): shared.withLock { $0 }?.send(bytes, isReliable: isReliable)
        case .progressed(let progress):
            if progress.isGathered { say("gathered") }
            if let route = progress.route { say("route", route.isRelayed ? "relayed" : "direct") }
        case .closed(let reason): say("closed", reason)
        }
    }
    shared.withLock { $0 = connection }
    if isOfferer { connection.offer() }
    while let line = readLine() {
        let text = line.drop { $0 != " " }.dropFirst().split(separator: "|").joined(separator: "\r\n")
        switch (line.hasPrefix("candidate"), isOfferer) {
        case (true, _): connection.add(candidate: text)
        case (false, true): connection.accept(answer: text)
        case (false, false): connection.answer(offer: text)
        }
    }
    connection.close()
    try ConnectionThread.shared().waitUntilIdle()
}

do { try run() } catch {
    say("closed", error.description)
    exit(1)
}
