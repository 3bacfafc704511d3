import Arguments
import MeshCore

let usage = """
    Measures channels without a network and a disk.

      channels trace FILE [--calls N] [--rounds N]
      channels newcomer [--entries N] [--calls N]
      channels liar [--entries N]

    trace: types a recorded text, lets another member follow, and checks both texts. FILE is a trace as JSON, such as
    sequential_traces/ascii_only/automerge-paper.json of github.com/josephg/editing-traces.
      type ms    processor time of the author: every edit by its index
      follow ms  processor time of the other member for the same edits
      state B    the state that new members get: all edits, compressed, with one signature

    newcomer: two members have a log with entries of 100 bytes, 100,000 by default, and a third one joins.
      join ms    processor time of all three until the new one has everything
      rounds     how often it began a comparison, one a second
      checks     signatures that the new one checked, 59 us each
      state ms   processor time of a member that makes a state of all entries at once, and forgets them

    liar: a member hides its first batch, and gives each of two others half of the 100,000 that follow it.
      waiting    batches that one of the two keeps, and their size
      minute     bytes that the two exchange in the first minute, and in the second

    --calls      the edits of one call
    --rounds     how often; 3 by default, of which the fastest counts
    Signatures are not made and not checked.
    """

var arguments = Arguments(usage: usage)
let verb = arguments.word("trace, newcomer or liar")
let isTrace = verb == "trace"
guard isTrace || verb == "newcomer" || verb == "liar" else { arguments.fail("unknown verb \(verb)") }
let path = isTrace ? arguments.word("the file with a trace") : ""
let asked = arguments.number("--calls", or: .max)
let rounds = isTrace ? arguments.number("--rounds", or: 3) : 1
let entries = isTrace ? 0 : arguments.number("--entries", or: 100_000)
arguments.finish()

if isTrace {
    guard let trace = Trace(path) else { arguments.fail("\(path) has no trace") }
    print("\(trace.edits.count) edits, \(trace.end.count) bytes at the end")
    row(["a call", "type ms", "follow ms", "state B"])
    for size in asked == .max ? [1, 100, 1_000] : [asked] { trace.replay(editsPerCall: size, rounds: rounds) }
} else if verb == "liar" {
    row(["batches", "waiting", "B", "minute 1 B", "minute 2 B"])
    for count in [0, entries] {
        var group = Group(entries: 100, perCall: 1)
        group.crowd(with: count)
    }
} else {
    row(["a call", "join ms", "rounds", "checks", "state ms", "state B"])
    for size in asked == .max ? [1, 100] : [asked] {
        var group = Group(entries: entries, perCall: size)
        group.join(perCall: size)
    }
}
