import Glibc
import MeshCore
import MeshHub
import MeshSignalling
import MeshWebSocket

/// The program behind `mesh hub`.
@main
enum HubMain {
    static func main() {
        let words = Array(CommandLine.arguments.dropFirst())
        guard !words.contains("--help") else {
            return Console.print("mesh-hub does the work of \"mesh hub\", see \"mesh hub --help\"")
        }
        do throws(SocketError) {
            if words.first == "replay" { exit(try TabReplay.replay(Array(words.dropFirst()))) }
            if words.first == "view" { return try TabReplay.view(Array(words.dropFirst())) }
            let options = try HubOptions(words)
            let listener = try Listener(host: options.host, port: options.port)
            let origin = options.url ?? origin(for: options, port: listener.port)
            let server = try HubServer(options, listener: listener, origin: origin)
            Signals.install()
            if options.certificate != nil { Signals.handleHangUp() }
            announce(options, at: origin, files: server.files)
            server.run()
            if options.printsEvents { Console.print(event: ["event": "stopped"]) }
        } catch {
            Console.warn("error: \(error)")
            exit(2)
        }
    }

    private static func origin(for options: HubOptions, port: UInt16) -> String {
        let isLocal = ["0.0.0.0", "::", "127.0.0.1"].contains(options.host)
        let host = isLocal ? "localhost" : options.host.contains(":") ? "[\(options.host)]" : options.host
        return "\(options.certificate == nil ? "http" : "https")://\(host):\(port)"
    }

    /// Prints a link to a new room.
    ///
    /// The hub does not keep the secret, so the link outlives the process.
    private static func announce(_ options: HubOptions, at origin: String, files: StaticFiles) {
        let room = options.room ?? "demo-\(System.randomBytes(4).hexadecimalText)"
        var link = RoomLink(page: Bytes(origin + "/"), room: Bytes(room))
        link.secret = System.randomBytes(32)
        if !options.printsEvents { Console.print("Open \(link.text)") }
        if let problem = files.problem { Console.warn("warning: \(problem)") }
        let isLoopback = ["localhost", "::1"].contains(options.host) || options.host.hasPrefix("127.")
        if !isLoopback, origin.hasPrefix("http:") {
            Console.warn(
                "warning: browsers on other machines need HTTPS; pass --certificate and --key, or --url with a proxy")
        }
        if options.printsEvents {
            Console.print(event: ["event": "started", "url": .text(origin), "link": .utf8(link.text)])
        }
    }
}
