import Arguments
import MeshCore

let usage = """
    Measures channels without a network or disk.

      channels trace FILE [--calls N] [--rounds N]
      channels newcomer [--entries N] [--calls N]
      channels liar [--entries N]

    trace: replays recorded edits, applies them on a second member, and checks both texts. FILE is a JSON trace, such as
    sequential_traces/ascii_only/automerge-paper.json of github.com/josephg/editing-traces.
      type ms    CPU time of the author, who makes each edit by index
      follow ms  CPU time of the second member to apply the same edits
      state B    the size of the snapshot that new members receive: all edits, compressed, with one signature
      chkpt B    the size of a checkpoint: the final text and the positions of deleted text, without the history

    newcomer: two members share a log of 100-byte entries (100,000 by default), and a third member joins.
      join ms    CPU time of all three until the new member has caught up
      rounds     anti-entropy rounds that it started, one per second
      checks     signatures that the new member verified, 59 us each
      state ms   CPU time for a member to compact all entries into a snapshot at once

    liar: a Byzantine member withholds its first batch and sends each of two others half of the next 100,000.
      waiting    batches that one of the two buffers, and their size
      minute     bytes that the two exchange in the first minute, and in the second

    --calls      edits per call
    --rounds     repetitions (default 3); the fastest is reported
    Signatures are neither created nor verified.
    """

var arguments = Arguments(usage: usage)
let subcommand = arguments.positional("trace, newcomer or liar")
let isTrace = subcommand == "trace"
guard isTrace || subcommand == "newcomer" || subcommand == "liar" else {
    arguments.fail("unknown subcommand \(subcommand)")
}
let path = isTrace ? arguments.positional("the trace file") : ""
let requestedSize = arguments.number("--calls", or: .max)
let rounds = isTrace ? arguments.number("--rounds", or: 3) : 1
let entries = isTrace ? 0 : arguments.number("--entries", or: 100_000)
arguments.finish()

if isTrace {
    guard let trace = EditingTrace(path) else { arguments.fail("\(path) is not a valid trace") }
    print("\(trace.edits.count) edits, \(trace.end.count) bytes at the end")
    printRow(["per call", "type ms", "follow ms", "state B", "chkpt B"])
    for size in requestedSize == .max ? [1, 100, 1_000] : [requestedSize] {
        trace.replay(editsPerCall: size, rounds: rounds)
    }
} else if subcommand == "liar" {
    printRow(["batches", "waiting", "B", "minute 1 B", "minute 2 B"])
    for count in [0, entries] {
        var group = Group(entries: 100, perCall: 1)
        group.flood(with: count)
    }
} else {
    printRow(["per call", "join ms", "rounds", "checks", "state ms", "state B"])
    for size in requestedSize == .max ? [1, 100] : [requestedSize] {
        var group = Group(entries: entries, perCall: size)
        group.join(perCall: size)
    }
}
