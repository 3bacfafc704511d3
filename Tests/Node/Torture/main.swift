import Glibc

// Feeds corrupt and hostile input to the components that must withstand it; used by scripts/test and for longer manual
// runs. Exits with status 0 if every property held, 1 if one was violated, and 2 on a usage error.

let subcommands: [(name: String, run: (inout Options) throws -> Bool, text: String)] = [
    ("channels", Channels.run, Channels.help), ("decoders", Decoders.run, Decoders.help),
    ("links", Links.run, Links.help),
    ("logs", DamagedLogs.run, DamagedLogs.help),
    ("peers", Peers.run, Peers.help), ("write", LogWriter.run, LogWriter.help),
]

var options = Options(CommandLine.arguments.dropFirst())
let asksForHelp = options.flag("--help") || options.flag("-h")
guard let subcommand = options.next(), !asksForHelp else {
    print("torture SUBCOMMAND [OPTIONS]: feeds corrupt and hostile input to the parts that must withstand it\n")
    for subcommand in subcommands { print(subcommand.text) }
    exit(0)
}
guard let chosen = subcommands.first(where: { $0.name == subcommand }) else {
    Options.fail("unknown subcommand \"\(subcommand)\"; use one of \(subcommands.map(\.name).joined(separator: ", "))")
}
let held = try chosen.run(&options)
exit(held ? 0 : 1)
