import MeshControl
import MeshCore
import MeshFollowers
import MeshRuntime
import SQLitePages

/// Drives the `Enrolment` of an attachment without a role, and leaves its file alone meanwhile.
struct EnrolmentLoop {
    let name: String
    let path: String
    let options: AttachOptions
    let relay: RelayClient
    let socket: ControlSocket

    /// Returns the first role, or `nil` if the process is told to stop.
    func run() throws -> (record: RoleRecord, pageSize: Int?)? {
        var enrolment: Enrolment = Enrolment(member: .random(in: 1 ... .max), database: .random(in: 1 ... .max))
        let (registry, start) = (NameRegistry(folder: options.folder, name: name), SystemClock.now.elapsed)
        var (hasTables, failure, printed): (Bool, String?, String) = (try SQLiteStore.hasTables(path), nil, "")
        while !Termination.isRequested {
            let now: Instant = SystemClock.now.elapsed
            relay.send(enrolment.probe(at: now).map { [($0, nil)] } ?? [])
            for (content, sender) in relay.receive(waiting: 50) { enrolment.receive(content, from: sender, at: now) }
            let mayFound: Bool = options["--follow"] == nil && (hasTables || options["--writer"] != nil)
            switch enrolment.step(hasTables: hasTables, mayFound: mayFound, at: now) {
            case .begin(let record, let pageSize): return (record, pageSize)
            case .consult(let number):
                do {
                    enrolment.learn(entry: try registry.entry(entering: number))
                    failure = nil
                } catch {
                    failure = "cannot find out whether \(name) exists: \(error)"
                }
                hasTables = (try? SQLiteStore.hasTables(path)) ?? hasTables
            case .wait(let obstacle):
                let text: String =
                    relay.failure.map { "the node cannot be reached: \($0)" } ?? failure ?? text(of: obstacle)
                // A node that is started together with its attachment needs a moment.
                if now - start >= .seconds(3), exchange(&printed, with: text) != text { Console.print(text) }
                while let (request, client) = socket.accept() {
                    guard case .status(let format) = request else {
                        client.send([Console.escaped(text)])
                        client.finish(false)
                        continue
                    }
                    client.send(ReplicaStatus(enrolling: name, path: path, because: text).lines(format))
                    client.finish(true)
                }
            }
        }
        return nil
    }

    private func text(of obstacle: Enrolment.Obstacle) -> String {
        switch obstacle {
        case .listening: "asking the other machines for \(name)"
        case .noDatabase where options["--follow"] != nil: "waiting for the writer of \(name) to start"
        case .noDatabase:
            "no database is named \(name) yet, and this file has no table; attach the machine that has the data, "
                + "or start an empty database with --writer on one machine"
        case .noMember: "\(name) exists, but no machine with a copy of it answers; waiting for one"
        case .otherRelease(let node): "the attachment on \(node) is of another release; upgrade all machines"
        }
    }
}
