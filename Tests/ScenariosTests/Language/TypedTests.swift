import MeshCore
import Scenarios
import Testing

/// Lines that people type, and how they are parsed.
enum Typed {
    /// A line after a cluster with six nodes: `eu` is n1 to n3 in eu-west, n4 to n6 are in us-east.
    static func read(_ line: String, format: Int = 2) throws(Scenario.ParseFailure) -> Scenario {
        let text = """
            scenario "t"
            format \(format)
            cluster
              nodes 3 as eu in region eu-west
              nodes 3 in region us-east
              run raft, swim, heartbeat, gossip, broadcast, plumtree
            \(line)
            """
        return try Scenario.parse(Array(text.utf8))
    }

    /// The canonical text of a line, or the message that refuses it.
    static func answer(_ line: String, format: Int = 2) -> String {
        do {
            let scenario = try read(line, format: format)
            let head = try read("", format: format).description.split(separator: "\n")
            let lines = scenario.description.split(separator: "\n").filter { !head.contains($0) }
            return lines.flatMap { $0.split(separator: " ") }.joined(separator: " ")
        } catch {
            return error.errors[0].message
        }
    }

    /// Lines, each with its canonical form.
    static let understood: [(String, String)] = [
        ("network loss 0.3", "network loss 30%"),
        ("network loss .3", "network loss 30%"),
        ("network bandwidth 100Mbit/s", "network bandwidth 12500kB/s"),
        ("network latency +100ms", "network latency plus 100ms"),
        ("network latency 5ms plus 100ms", "network latency constant 5ms plus 100ms"),
        ("seeds 20", "seeds 1..20"),
        ("timeline at 2 min crash n1", "timeline at 120s crash n1 cleanly"),
        ("timeline at 2 seconds crash n1", "timeline at 2s crash n1 cleanly"),
        ("timeline at 1m30s crash n1", "timeline at 90s crash n1 cleanly"),
        ("timeline at 1m crash n1 for 1m", "timeline at 60s crash n1 cleanly for 60s"),
        ("workload kv mix put 50% read 50%", "workload kv mix put 50% get 50%"),
        ("timeline at 2s partition {n1,n2,n3} | {n3,n4,n5}", "timeline at 2s partition {n1, n2, n3} | {n3, n4, n5}"),
        ("timeline at 2s partition eu-west | us-east", "timeline at 2s partition region eu-west | region us-east"),
        ("timeline at 2s partition eu | us-east", "timeline at 2s partition eu | region us-east"),
        ("timeline at 2s kill n1", "timeline at 2s crash n1 cleanly"),
        ("timeline at 2s stop leader for 2s", "timeline at 2s crash leader cleanly for 2s"),
        ("timeline at 2s reboot n1", "timeline at 2s restart n1"),
        ("timeline at 2s disconnect n1", "timeline at 2s isolate n1"),
        ("timeline at 2s disconnect n1 from n2", "timeline at 2s cut n1 <-> n2"),
        ("timeline at 2s disconnect n1 -> n2", "timeline at 2s cut n1 -> n2"),
        (
            "timeline at 2s disconnect eu-west and us-east for 5s",
            "timeline at 2s cut region eu-west <-> region us-east for 5s"
        ),
        ("timeline at 2s drop 30% for 5s", "timeline at 2s loss 30% for 5s"),
        ("timeline at 2s drop n1 -> n2", "timeline at 2s cut n1 -> n2"),
        ("timeline at 2s drop 30% of messages on leader", "timeline at 2s loss 30% on leader <-> any"),
        ("timeline at 2s delay 100ms on n1 -> n2", "timeline at 2s latency plus 100ms on n1 -> n2"),
        ("timeline at 2s delay n1 -> n2 by 100ms for 3s", "timeline at 2s latency plus 100ms on n1 -> n2 for 3s"),
        ("timeline at 2s crash 2 followers", "timeline at 2s crash random 2 of followers cleanly"),
        ("timeline at 2s crash {n1 n2}", "timeline at 2s crash {n1, n2} cleanly"),
        ("timeline at 2s crash n1 n2", "timeline at 2s crash {n1, n2} cleanly"),
        ("timeline at 2s isolate n1 n2", "timeline at 2s isolate {n1, n2}"),
        ("timeline at 2s partition n1 n2 | n3 n4", "timeline at 2s partition {n1, n2} | {n3, n4}"),
        ("timeline at 2s block n1 -> n2", "timeline at 2s cut n1 -> n2"),
        ("timeline at 2s reconnect n1", "timeline at 2s uncut n1 <-> any"),
        ("timeline at 2s crash two followers", "timeline at 2s crash random 2 of followers cleanly"),
        ("timeline at 2s crash a follower", "timeline at 2s crash random follower cleanly"),
        ("timeline at 2s crash the leader", "timeline at 2s crash leader cleanly"),
        ("timeline at 2s loss 30% on leader", "timeline at 2s loss 30% on leader <-> any"),
        ("expect elections = 2", "expect elections == 2"),
        ("timeline at 2s jump clock on n1 by 5m", "timeline at 2s clock n1 jump +300s"),
        ("timeline at 2s clock n1 jump 5m", "timeline at 2s clock n1 jump +300s"),
        ("expect at end: all know n6 is dead", "expect at end: n6 dead everywhere"),
        ("vary gossip.fanout 1, 2", "vary gossip fanout 1, 2"),
        ("timeline at 2s crash eu1", "timeline at 2s crash n1 cleanly"),
        ("timeline at 2s crash node2", "timeline at 2s crash n2 cleanly"),
        ("timeline at 2s crash N2", "timeline at 2s crash n2 cleanly"),
        ("timeline at 2s crash everyone", "timeline at 2s crash all cleanly"),
        ("timeline at 2s crash n1 2s", "timeline at 2s crash n1 cleanly for 2s"),
        ("timeline at 2s slow n1 10x", "timeline at 2s slow n1 by 10x"),
        ("expect within 5s one leader", "expect within 5s: one leader"),
        ("expect at end converged", "expect at end: converged"),
        ("timeline crash leader at 5s for 2s", "timeline at 5s crash leader cleanly for 2s"),
        ("timeline 5s: crash leader", "timeline at 5s crash leader cleanly"),
        ("timeline at 2s set \"k\" \"v\" on n1", "timeline at 2s set \"k\" = \"v\" on n1"),
        ("timeline at 2s set \"k\" = \"v\" on n1 ttl 5s", "timeline at 2s set \"k\" = \"v\" expires 5s on n1"),
        ("timeline at 2s transfer leadership to n2", "timeline at 2s transfer leader to n2"),
        ("timeline at 2s add learner n4", "timeline at 2s add n4 as learner"),
        ("timeline at 2s fill disk on leader", "timeline at 2s disk full on leader"),
        ("expect always nobody suspects n1", "expect never n1 suspected"),
        (
            "timeline at 2s partition n1, n2 | n4, n5 with bridge n3",
            "timeline at 2s partition {n1, n2, n3} | {n4, n5, n3}"
        ),
        (
            "timeline at 2s latency 40ms on eu-west <-> us-east",
            "timeline at 2s latency constant 40ms on region eu-west <-> region us-east"
        ),
        ("network latency 40ms on n1 -> n2", "network link n1 -> n2 latency constant 40ms"),
        ("workload kv clients: 3, rate: 100 per second", "workload kv clients 3 rate 100/s"),
        ("workload kv rate 100 ops/s", "workload kv rate 100/s"),
        ("timeline chaos crashes every 5s for 1s", "timeline chaos crashes cleanly every 5s lasting 1s"),
        ("timeline every 5 s crash random node", "timeline every 5s crash random 1 cleanly"),
        ("expect p99 latency < 100 ms", "expect p99 commit latency < 100ms"),
        ("expect no elections", "expect elections == 0"),
        ("expect linearizable", "expect always linearizable"),
        ("workload kv mix read 70% write 30%", "workload kv mix get 70% put 30%"),
        ("network bandwidth 10MB/s queue 64KB", "network bandwidth 10MB/s queue 64000B"),
        ("network loss 5% on n1", "network link n1 <-> any loss 5%"),
        ("timeline at 2s crash Leader", "timeline at 2s crash leader cleanly"),
        ("timeline at 2s crash leader with power loss", "timeline at 2s crash leader losing unsynced"),
        ("timeline at 2s partition eu-west from us-east", "timeline at 2s partition region eu-west | region us-east"),
        ("timeline at 2s pause leader 400ms", "timeline at 2s pause leader for 400ms"),
        ("timeline every 3 seconds pause a random node for 400ms", "timeline every 3s pause random 1 for 400ms"),
        ("timeline at 10 s heal all", "timeline at 10s heal everything"),
        ("timeline at 5s crash minority of nodes", "timeline at 5s crash minority cleanly"),
        ("timeline from 5s until 9s loss 20%", "timeline at 5s loss 20% for 4s"),
        ("timeline at 5s loss 20% until 9s", "timeline at 5s loss 20% for 4s"),
        ("timeline loss 20% from 5s to 9s", "timeline at 5s loss 20% for 4s"),
        ("timeline between 5s and 9s loss 20%", "timeline at 5s loss 20% for 4s"),
        ("expect raft-safety", "expect always raft-safety"),
        ("expect eventually one leader", "expect at end: one leader"),
        ("expect one leader within 5s after heal", "expect within 5s after heal: one leader"),
        ("expect within 5s of heal: one leader", "expect within 5s after heal: one leader"),
        ("expect within 5s after heal: there is a leader", "expect within 5s after heal: one leader"),
        ("expect elections at most 5", "expect elections <= 5"),
        ("expect p99 commit latency under 100ms", "expect p99 commit latency < 100ms"),
        ("expect never n1 knows \"k\" after 7s", "expect never n1 knows \"k\" from 7s"),
        ("expect never leader lost before 5s", "expect never leader lost until 5s"),
        ("expect never leader lost between 2s and 5s", "expect never leader lost from 2s until 5s"),
        ("expect never leader lost from 2s to 5s", "expect never leader lost from 2s until 5s"),
        ("expect sometimes n4 snapshot installed", "expect sometimes snapshot installed on n4"),
        ("expect sometimes n4 installs a snapshot", "expect sometimes snapshot installed on n4"),
        ("expect no healthy node considers n1 dead", "expect never n1 dead among healthy"),
        ("expect no healthy node suspects n1", "expect never n1 suspected among healthy"),
        ("expect nobody considers n1 dead", "expect never n1 dead"),
        ("expect never n2..n4 consider n1 dead", "expect never n1 dead among n2..n4"),
        ("expect never n1 dead on n2", "expect never n1 dead among n2"),
        ("expect never n1 dead on all", "expect never n1 dead everywhere"),
        ("expect never n1 suspected by n2", "expect never n1 suspected among n2"),
        ("expect at end: no healthy node considers n1 dead", "expect at end: n1 dead nowhere among healthy"),
        ("expect at end: n2 considers n1 dead", "expect at end: n1 dead everywhere among n2"),
        ("expect at end: n1 dead on n2", "expect at end: n1 dead everywhere among n2"),
        ("expect at end: n1 is unknown", "expect at end: n1 unknown everywhere"),
        ("expect at end: n1 unknown to n2", "expect at end: n1 unknown everywhere among n2"),
        ("expect at end: membership converged", "expect at end: swim converged"),
        ("expect at end: converged on n1..n3", "expect at end: converged among n1..n3"),
        ("expect eventually gossip-convergence", "expect always gossip-convergence"),
        ("expect max log length <= 9", "expect max raft log length <= 9"),
        ("timeline at 2s crash 30% of the nodes", "timeline at 2s crash 30% of nodes cleanly"),
        ("timeline at 2s crash random 30%", "timeline at 2s crash 30% of nodes cleanly"),
        ("timeline at 2s crash half of the nodes", "timeline at 2s crash 50% of nodes cleanly"),
        ("timeline at 2s crash a third of the nodes", "timeline at 2s crash 33.3333% of nodes cleanly"),
        ("timeline at 2s crash 20..40% of followers", "timeline at 2s crash 20%..40% of followers cleanly"),
        ("workload kv\nexpect at end: n4 answers", "workload kv expect at end: clients of n4 get answers"),
        ("workload kv\nexpect clients get answers", "workload kv expect at end: clients get answers"),
        (
            "workload kv\nexpect at end: workload 1 gets answers",
            "workload kv expect at end: clients of workload 1 get answers"
        ),
        ("expect never heal after 50% know \"k\"", "expect never heal after 50% of nodes know \"k\""),
        (
            "expect within 1s of nobody knows \"k\": nobody suspects n1",
            "expect within 1s after nobody knows \"k\": nobody suspects n1"
        ),
        ("expect all nodes agree", "expect at end: converged"),
        ("workload kv 100 writes/s", "workload kv rate 100/s"),
        ("timeline at 2s isolate leader and n2", "timeline at 2s isolate {leader, n2}"),
        (
            "timeline at 2s latency 100ms..200ms between eu-west and us-east",
            "timeline at 2s latency uniform 100ms..200ms on region eu-west <-> region us-east"
        ),
        ("timeline at 2s set key \"a\" to \"b\" on n1", "timeline at 2s set \"a\" = \"b\" on n1"),
        ("timeline at 2s clock n1 +5m", "timeline at 2s clock n1 skew +300s"),
        ("timeline at 2s clock n1 ahead 5m", "timeline at 2s clock n1 skew +300s"),
        ("timeline at 2s remove n5 from cluster", "timeline at 2s remove n5"),
        ("timeline at 2s network partition", "timeline at 2s partition halves"),
        ("timeline at 2s slow disk on n1 100ms", "timeline at 2s slow disk on n1 to 100ms"),
        ("timeline at 2s power loss on n1", "timeline at 2s crash n1 losing unsynced"),
        ("timeline at 2s crash n1 and n2", "timeline at 2s crash {n1, n2} cleanly"),
        ("timeline at 2s crash n1, n2 and n3", "timeline at 2s crash {n1, n2, n3} cleanly"),
        ("timeline at 2s crash n1-n3", "timeline at 2s crash n1..n3 cleanly"),
        ("timeline at 2s crash all but the leader", "timeline at 2s crash all but leader cleanly"),
        ("timeline loss 20% from 5s until 9s", "timeline at 5s loss 20% for 4s"),
        ("expect within 5s after disk full: caught up", "expect within 5s after disk: caught up"),
        ("expect within 5s after heal everything: caught up", "expect within 5s after heal: caught up"),
    ]

    /// Ambiguous lines, each with the message that leads to a valid line.
    static let refused: [(String, String)] = [
        ("network loss 30", "a share needs a unit: 30%"),
        ("timeline at 2 crash n1", "a time needs a unit: 2s or 2ms"),
        (
            "timeline at 2s partition n1,n2 | n1",
            "another group has all these nodes: each group needs a node that the others lack"
        ),
        (
            "timeline when snapshot sent crash leader",
            "sending is not an event: write \"snapshot installed\", which occurs when it has arrived"
        ),
        (
            "timeline at 2s flap n1 <-> n2 for 3s",
            "a link flaps like this: every 1s from 5s until 15s  cut n1 <-> n2 for 500ms"
        ),
        (
            "timeline at 2s slow disk on leader by 10x",
            "give the time that each write and fsync takes: slow disk on leader to 50ms..100ms"
        ),
        ("timeline at 2s crash eu4", "no node or group is called \"eu4\""),
        ("timeline at 2s crahs leader", "unknown action \"crahs\""),
        ("expect always raft-safty", "unknown checker \"raft-safty\""),
        ("expect within 5s after heal: one leder", "expected \"leader\", found \"leder\""),
        (
            "expect nobody suspects n1",
            "write \"at end: nobody suspects n1\" or, for the whole run, \"never n1 suspected\""
        ),
        (
            "expect within 5s after promote: caught up",
            "write \"after change\", which comes after every change of the Raft group"
        ),
        (
            "timeline at 2s cut clients -> leader",
            "clients are not a target; use \"on\" in their workload to choose the nodes they contact: on followers"
        ),
        (
            "expect after 20s leader changes == 0",
            "an expectation follows an event, not a time: within 5s after heal: one leader"
        ),
        ("network election timeout 5ms", "unknown setting \"election\" in \"network\""),
        ("timeline at 2s crash n1; at 3s heal", "unexpected \";\""),
        ("workload kv mix put 50% foo 50%", "expected an operation and its share, such as \"put 50%\", found \"foo\""),
        (
            "expect never leader changes for 5s",
            "give the start and the end of the window: never leader lost from 5s until 9s"
        ),
        (
            "expect eventually n1 crashed",
            "write \"at end: CONDITION\", \"within 5s after heal: CONDITION\" or, for an event, \"sometimes EVENT\""
        ),
        (
            "expect max memory < 1MiB",
            "a node's state is measured by raft log length, raft uncommitted entries, gossip entries and swim rumors"
        ),
        (
            "expect nobody suspects",
            "write \"at end: nobody suspects n1\" or, for the whole run, \"never n1 suspected\""
        ),
        ("network loss 5% on leader", "unknown setting \"on\" in \"network\""),
        ("timeline at 2s rolling restart", "write one line per node: at 5s restart n1, at 10s restart n2, and so on"),
        ("network rtt 100ms", "latency is one-way: give half of the round-trip time"),
        ("timeline when leader crashes restart it", "name the nodes, such as crashed, paused, previous leader or n1"),
        ("timeline at 5s - 9s loss 20%", "unexpected \"-\""),
        ("expect always raft-safety, linearizable", "a line takes one checker: write \"always\" for each"),
        ("expect raft safety", "\"raft\" belongs in the section \"cluster\""),
        (
            "expect no data loss",
            "\"always linearizable\" and \"always raft-no-lost-write\" check acknowledged writes"
        ),
        ("workload kv rate 100/s for 10s", "unknown setting \"for\" in \"workload\""),
        (
            "timeline at 2s disk slow on n1",
            "give the time that each write and fsync takes: slow disk on leader to 50ms..100ms"
        ),
        ("timeline at 2s crash foo-1", "no node or group is called \"foo-1\""),
    ]
}

@Suite("What people really type is accepted, or the message explains how to fix it")
struct TypedTests {
    @Test("a line with one obvious meaning is read with it, and written in one form", arguments: Typed.understood)
    func understood(typed: String, canonical: String) throws {
        #expect(Typed.answer(typed) == canonical)
        let scenario = try Typed.read(typed)
        #expect(try Scenario.parse(scenario.text) == scenario)
    }

    @Test("an ambiguous line is refused with what to write", arguments: Typed.refused)
    func refused(typed: String, message: String) {
        #expect(Typed.answer(typed) == message)
    }

    @Test("format 1 reads its lines as before, and says what format 2 makes of them")
    func formats() throws {
        let lines = [
            ("seeds 20", "seed 20", "seeds 1..20"),
            ("network latency +100ms", "network latency constant 100ms", "network latency plus 100ms"),
        ]
        for (line, old, new) in lines {
            #expect(Typed.answer(line, format: 1) == old)
            #expect(Typed.answer(line) == new)
            #expect(try Typed.read(line, format: 1).warnings.count == 1)
            #expect(try Typed.read(line).warnings.isEmpty)
        }
        #expect(try Typed.read("seeds 1", format: 1).warnings.isEmpty)
        #expect(try Scenario.parse(Array("seeds 20\nscenario \"t\"\ncluster nodes 1 run raft\n".utf8)).seeds.count == 1)
        #expect(
            try Scenario.parse(Array("seeds 20\nscenario \"t\"\ncluster nodes 1 run raft\nformat 2".utf8)).seeds.count
                == 20)
    }

    @Test("no synonym is a word that the language reads in another way")
    func synonymsOfNothing() throws {
        // A name wins over every synonym.
        let text = "scenario \"t\"\ncluster nodes 3 as backup run raft\ntimeline at 1s crash backup\n"
        #expect(try Scenario.parse(Array(text.utf8)).timeline[0].description == "at 1s  crash backup cleanly")
    }
}
