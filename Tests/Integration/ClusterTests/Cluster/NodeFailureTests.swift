import CommandTestKit
import Foundation
import Glibc
import MeshControl
import MeshCore
import MeshRuntime
import Testing

@Suite("Why a node cannot run, and how to fix it")
struct NodeFailureTests {
    /// Whether this user may mount a private, temporary file system.
    private static let canMount: Bool =
        (try? shell(["unshare", "-rm", "sh", "-c", "mount -t tmpfs none /mnt"], in: URL(fileURLWithPath: "/"))) == 0

    /// Runs `mesh node run` of one node, as a user would who sees it fail.
    private func run(_ nodes: NodeProcesses, _ options: String...) throws -> MeshCommand.Result {
        try MeshCommand.run(["node", "run", nodes.names[0]] + options, folder: nodes.folder)
    }

    @Test("A locked folder, a port in use and a key that others can read are each reported")
    func refusals() async throws {
        let nodes = try NodeProcesses(["a"])
        #expect(nodes.leads("a", within: .seconds(20)))
        let locked = try run(nodes)
        #expect(locked.status == 2 && locked.error.contains("is using this log; stop it first"), "\(locked.error)")
        #expect(nodes.stop("a") == 0)

        let (socket, port) = try #require(Self.takenPort())
        let taken = try run(nodes, "--listen", "127.0.0.1:\(port)")
        close(socket)
        #expect(taken.status == 2 && taken.error.contains("another process uses this port"), "\(taken.error)")

        let key = nodes.path("a") + "/key"
        try FileManager.default.setAttributes([.posixPermissions: 0o644], ofItemAtPath: key)
        let exposed = try run(nodes)
        #expect(exposed.status == 2 && exposed.error.contains("chmod 600"), "\(exposed.error)")
        try Data("no key".utf8).write(to: URL(fileURLWithPath: key))
        try FileManager.default.setAttributes([.posixPermissions: 0o600], ofItemAtPath: key)
        let broken = try run(nodes)
        #expect(broken.status == 2 && broken.error.contains("is not an Ed25519 private key"), "\(broken.error)")
    }

    @Test("Where OpenSSL may not use a key, its reason is given, and no other key is advised")
    func restrictedKeys() throws {
        let nodes = try NodeProcesses([])
        #expect(try MeshCommand.run(["init", "a"], folder: nodes.folder).status == 0)
        let url = nodes.folder.appendingPathComponent("openssl.cnf")
        let text = "openssl_conf = start\n[start]\nalg_section = algorithms\n[algorithms]\n"
        try Data((text + "default_properties = fips=yes\n").utf8).write(to: url)
        let refused = try MeshCommand.run(
            ["node", "run", "a"], environment: ["OPENSSL_CONF": url.path], folder: nodes.folder)
        #expect(
            refused.status == 2 && refused.error.contains("OpenSSL cannot generate an Ed25519 key"), "\(refused.error)")
        #expect(!refused.error.contains("mesh init"), "\(refused.error)")
    }

    @Test("The status of a newer build is shown as such in the table, and as it is in JSON")
    func newerStatus() throws {
        let nodes = try NodeProcesses([])
        #expect(try MeshCommand.run(["init", "a"], folder: nodes.folder).status == 0)
        let status = #"{"id":"n7","leader":"n7","role":["of a later kind"],"format":2}"#
        let socket = try #require(Self.newerNode(in: nodes.path("a"), status))
        defer { close(socket) }
        let table = try MeshCommand.run(["status", "a"], folder: nodes.folder)
        #expect(table.status == 0 && table.output.contains("newer mesh"), "\(table.output) \(table.error)")
        let json = try MeshCommand.run(["status", "a", "--json"], folder: nodes.folder)
        #expect(json.status == 0 && json.output.contains(status), "\(json.output) \(json.error)")
    }

    @Test("A log that nobody reads, or that cannot be written, does not block a node", arguments: ["full", "pipe"])
    func log(kind: String) throws {
        let nodes = try NodeProcesses([])
        #expect(try MeshCommand.run(["init", "a"], folder: nodes.folder).status == 0)
        let node = Process()
        node.executableURL = MeshCommand.executable
        node.arguments = ["node", "run", "a", "--segment", "1048576", "--log", "all=debug"]
        node.currentDirectoryURL = nodes.folder
        node.standardOutput = FileHandle.nullDevice
        let pipe = Pipe()
        node.standardError = kind == "pipe" ? pipe : FileHandle(forWritingAtPath: "/dev/full")
        try node.run()
        #expect(nodes.leads("a", within: .seconds(20)))
        var client = try ControlClient(folder: nodes.path("a"), timeout: .seconds(5))
        for _ in 0..<500 { #expect(try client.request("PUT", "/store/k", [1]).status == 200) }
        node.terminate()
        node.waitUntilExit()
        #expect(node.terminationStatus == 0)
    }

    @Test("Hosts are written as addresses, and one that leads nowhere is refused")
    func hosts() throws {
        let nodes = try NodeProcesses([])
        func mesh(_ words: String...) throws -> MeshCommand.Result { try MeshCommand.run(words, folder: nodes.folder) }
        func settings(_ name: String) throws -> String {
            try String(contentsOfFile: nodes.path(name) + "/settings", encoding: .utf8)
        }
        for host in ["::1", "[::1]"] {
            #expect(try mesh("init", "six\(host.count)", "--host", host).status == 0)
            #expect(try settings("six\(host.count)").contains("\nlisten [::1]:"))
        }
        let everywhere = try mesh("init", "a", "b", "--host", "0.0.0.0")
        #expect(everywhere.status == 2 && everywhere.error.contains("--discover lan"), "\(everywhere.error)")
        #expect(try mesh("init", "a", "--host", "0.0.0.0").status == 0)
        let token = try mesh("token", "a").output.split { $0.isWhitespace }.map(String.init)
        #expect(token.count == 2 && !token[0].hasPrefix("0.0.0.0"))
        #expect(try mesh("join", "far", "10.0.0.1:7001", token[1]).status == 0)
        #expect(try settings("far").contains("\nlisten 0.0.0.0:"))
        #expect(try mesh("join", "near", "127.0.0.1:7001", token[1]).status == 0)
        #expect(try settings("near").contains("\nlisten 127.0.0.1:"))
    }

    @Test("A setting that is wrong is named with its location")
    func settings() throws {
        let nodes = try NodeProcesses([])
        #expect(try MeshCommand.run(["init", "a"], folder: nodes.folder).status == 0)
        let url = URL(fileURLWithPath: nodes.path("a") + "/settings")
        let text = try String(contentsOf: url, encoding: .utf8)
        try Data((text + "electoin-timeout 1s\n").utf8).write(to: url)
        let typo = try MeshCommand.run(["node", "run", "a"], folder: nodes.folder)
        #expect(typo.status == 2)
        #expect(typo.error.contains("a/settings, line 6: there is no setting \"electoin-timeout\""), "\(typo.error)")
        #expect(typo.error.contains("did you mean \"election-timeout\"?"))
        try Data(text.utf8).write(to: url)
        let variable = try MeshCommand.run(
            ["node", "run", "a"], environment: ["MESH_LISTEN": "here"], folder: nodes.folder)
        #expect(variable.status == 2 && variable.error.contains("MESH_LISTEN=here: "), "\(variable.error)")
    }

    @Test(
        "A disk that another program fills stops a node with the reason, and no acknowledged write is lost",
        .enabled(if: canMount, "this user may not mount a file system"))
    func full() throws {
        let nodes = try NodeProcesses([])
        #expect(try MeshCommand.run(["init", "a"], folder: nodes.folder).status == 0)
        // The log has a small disk of its own, which is copied out of the mounts that only this shell sees.
        let script = """
            mkdir a/log && mount -t tmpfs -o size=12m none a/log || exit 9
            "$1" node run a --segment 4096 2>errors &
            for number in $(seq 1 200); do
                head -c 200000 /dev/zero | tr '\\\\0' x | "$1" propose a put "key$number" - 2>>refusals || break
                echo "$number" >acknowledged
            done
            # Deletions may use the reserve.
            for number in $(seq 1 200); do
                cat /dev/zero >>a/log/other 2>/dev/null
                "$1" propose a delete absent 2>>refusals || break
            done
            wait $!
            echo $? >status
            rm a/log/other
            cp -r a/log copy
            """
        try #require(try Self.shell(["unshare", "-rm", "bash", "-c", script], in: nodes.folder) != 9)
        #expect(text("status", nodes) == "1\n")
        let errors = text("errors", nodes)
        #expect(text("refusals", nodes).contains("no space: "))
        #expect(errors.contains("the disk or the quota is full; free some space"), "\(errors)")
        let count = try #require(Int(text("acknowledged", nodes).dropLast()))
        #expect(count > 5)
        try FileManager.default.removeItem(atPath: nodes.path("a") + "/log")
        try FileManager.default.moveItem(atPath: nodes.path("copy"), toPath: nodes.path("a") + "/log")
        try Self.expectValues(of: count, characters: 200_000, at: nodes)
    }

    @Test(
        "A nearly full disk refuses new data, allows a restart and deletions, and then takes data again",
        .enabled(if: canMount, "this user may not mount a file system"))
    func nearlyFull() throws {
        let nodes = try NodeProcesses([])
        #expect(try MeshCommand.run(["init", "a"], folder: nodes.folder).status == 0)
        let script = """
            mkdir a/log && mount -t tmpfs -o size=16m none a/log || exit 9
            mesh=$1
            trap 'kill $!; wait' EXIT
            put() { head -c 400000 /dev/zero | "$mesh" propose a put "$1" - 2>refusal; }
            soon() { for _ in $(seq 300); do "$@" && return; sleep 0.1; done; exit 1; }
            "$mesh" node run a --segment 65536 2>errors &
            soon put 0
            count=0
            while put $((count + 1)); do count=$((count + 1)); done
            grep -q 'no space' refusal || exit 2
            kill $!; wait
            "$mesh" node run a --segment 65536 2>errors &
            soon "$mesh" propose a get $count >/dev/null
            soon grep -q 'only its reserve' errors
            "$mesh" set a key value && exit 3
            for key in $(seq $count); do "$mesh" propose a delete $key || exit 4; done
            soon grep -q 'resolved: disk-nearly-full' errors
            for key in $(seq $((count - 1))); do soon put new$key; done
            """
        let status = try Self.shell(["unshare", "-rm", "bash", "-c", script], in: nodes.folder)
        #expect(status == 0, "\(text("refusal", nodes)) \(text("errors", nodes))")
    }

    @Test(
        "A disk that is read-only is refused at once, with a hint",
        .enabled(if: canMount, "this user may not mount a file system"))
    func readOnly() throws {
        let nodes = try NodeProcesses([])
        #expect(try MeshCommand.run(["init", "a"], folder: nodes.folder).status == 0)
        let script = """
            mkdir a/log && mount -t tmpfs -o ro none a/log || exit 9
            exec "$1" node run a 2>errors
            """
        let status = try Self.shell(["unshare", "-rm", "bash", "-c", script], in: nodes.folder)
        #expect(status == 2 && text("errors", nodes).contains("a/log: the file system is read-only; mount it"))
    }

    @Test(
        "A folder that is taken away from a node ends it with the reason, and nothing is lost",
        .enabled(if: getuid() == 0, "only root can change the user"))
    func permission() throws {
        let nodes = try NodeProcesses([])
        #expect(try MeshCommand.run(["init", "a"], folder: nodes.folder).status == 0)
        // The node runs as the user nobody; after five writes its log changes owner, so no segment can be added.
        let script = """
            chown -R 65534 a
            setpriv --reuid=65534 --regid=65534 --clear-groups "$1" node run a --segment 65536 2>errors &
            for number in $(seq 1 200); do
                head -c 3000 /dev/zero | tr '\\0' x | "$1" propose a put "key$number" - 2>>refusals || break
                echo "$number" >acknowledged
                [ "$number" != 5 ] || chown 0 a/log
            done
            wait $!
            status=$?
            chown -R 0 a
            exit $status
            """
        #expect(try Self.shell(["bash", "-c", script], in: nodes.folder) == 1)
        let errors = text("errors", nodes)
        #expect(errors.contains("permission denied; the folder must belong to this user"), "\(errors)")
        let count = try #require(Int(text("acknowledged", nodes).dropLast()))
        try Self.expectValues(of: count, characters: 3_000, at: nodes)
    }

    /// Starts the node again and reads the first, a middle and the last of the writes that were acknowledged.
    private static func expectValues(of count: Int, characters: Int, at nodes: NodeProcesses) throws {
        try nodes.start("a")
        #expect(nodes.leads("a", within: .seconds(30)))
        for number in [1, count / 2, count] {
            let read = try MeshCommand.run(["propose", "a", "get", "key\(number)"], folder: nodes.folder)
            #expect(read.status == 0 && read.output.count == characters, "key\(number) of \(count): \(read.error)")
        }
        nodes.kill("a")
    }

    /// Runs a script whose first argument is the command, and returns its exit status.
    private static func shell(_ words: [String], in folder: URL) throws -> Int32 {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = words + ["bash", MeshCommand.executable.path]
        process.currentDirectoryURL = folder
        try process.run()
        process.waitUntilExit()
        return process.terminationStatus
    }

    /// The output that a script saved.
    private func text(_ name: String, _ nodes: NodeProcesses) -> String {
        (try? String(contentsOf: nodes.folder.appendingPathComponent(name), encoding: .utf8)) ?? ""
    }

    /// Answers two clients of a node's folder with a status, as a later build might.
    private static func newerNode(in folder: String, _ status: String) -> Int32? {
        let socket = Glibc.socket(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: "\(folder)/control".utf8) }
        let isBound = unsafe withUnsafePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe bind(socket, $0, socklen_t(MemoryLayout<sockaddr_un>.size)) == 0 && listen(socket, 8) == 0
            }
        }
        guard isBound else { return nil }
        let answer = "HTTP/1.1 200 OK\r\nContent-Length: \(status.utf8.count)\r\n\r\n\(status)"
        Thread.detachNewThread {
            for _ in 0..<2 {
                let client = accept(socket, nil, nil)
                let connection = FileHandle(fileDescriptor: client, closeOnDealloc: true)
                _ = connection.availableData
                try? connection.write(contentsOf: Data(answer.utf8))
            }
        }
        return socket
    }

    /// A port that is in use.
    private static func takenPort() -> (socket: Int32, port: UInt16)? {
        let socket = Glibc.socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isBound = unsafe withUnsafeMutablePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe bind(socket, $0, length) == 0 && listen(socket, 1) == 0 && getsockname(socket, $0, &length) == 0
            }
        }
        return isBound ? (socket, UInt16(bigEndian: address.sin_port)) : nil
    }
}
