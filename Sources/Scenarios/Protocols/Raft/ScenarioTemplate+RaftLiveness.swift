import MeshCore

/// Templates for Raft liveness: groups that slow down or stall if a node waits for the wrong event.
extension ScenarioTemplate {
    static let liveness: [ScenarioTemplate] = [
        ScenarioTemplate(
            "halfDeafLeaders", .raft,
            """
            scenario "A leader keeps one follower, whose vote the others need"
            duration 20s
            cluster
              nodes 5
              run raft
              raft check-quorum off
            network
              latency uniform 1ms..10ms
            timeline
              at 2s  transfer leader to n1
              at 4s  cut n1 <-> n3..n5
              at 4s  cut n5 <-> n2..n4
            expect
              always raft-settles
            """),
        ScenarioTemplate(
            "slowDisks", .storage,
            """
            scenario "A vote takes longer to write than an election timeout lasts"
            duration 40s
            cluster
              nodes 3
              run raft
            network
              latency uniform 1ms..5ms
            disk
              fsync 250ms..450ms
            workload propose rate 5/s until 30s
            expect
              always raft-settles
            """),
        ScenarioTemplate(
            "thinLinks", .storage,
            """
            scenario "A follower returns over a thin link"
            duration 30s
            cluster
              nodes 3
              run raft
            network
              link any -> n3 bandwidth 64KiB/s
            workload kv
              clients 9  rate 40/s  values 512B
              mix put 100%
              until 20s
            timeline
              at 2s  crash n3 for 8s
            expect
              always raft-settles
            """),
        ScenarioTemplate(
            "lostSnapshots", .storage, weight: 4,
            """
            scenario "Every snapshot is lost for a while"
            duration 30s
            cluster
              nodes 3
              run raft
              raft election-timeout 500ms..1s  heartbeat 50ms  snapshot-after 5
            network
              latency uniform 1ms..10ms
            workload kv
              clients 4  rate 20/s
              until 8s
            timeline
              at 3s  crash n3 for 2s
              at 3s  loss 100% on any -> n3 of raft.snapshot
              at 14s  heal everything
            expect
              within 2s after heal everything: caught up
            """),
        // After installing a snapshot, a follower must still find the entries that follow it, or it needs snapshot
        // after snapshot forever. The expectation holds only at this time scale.
        ScenarioTemplate(
            "chasedSnapshots", .storage, weight: 0,
            """
            scenario "Snapshots follow each other faster than one of them travels"
            duration 20s
            cluster
              nodes 5
              run raft
              raft election-timeout 500ms..800ms  heartbeat 166ms  priority n1 1
              raft snapshot-after 1  snapshot-chunk 4KiB  batch 2
            network
              latency uniform 100us..62ms
            workload kv
              clients 16  rate 80/s  keys 50  values 1KiB  on leader
              mix put 100%
              until 15s
            timeline
              at 4s  crash n3 for 1s
              at 4s  bandwidth 16KiB/s on any -> {n4, n5}
            expect
              always raft-safety
              committed > 700
            """),
        // The preferred voter n1 receives from all nodes, but its own messages reach only n2.
        ScenarioTemplate(
            "losingFavourites", .raft,
            """
            scenario "The preferred voter hears everybody, and its requests for votes get lost"
            duration 60s
            cluster
              nodes 4
              run raft
              raft heartbeat 25ms  priority n1 117  priority n2 50  pre-vote off
            network
              latency uniform 1ms..10ms
            timeline
              at 3s  cut n1 -> {n3, n4}
            expect
              leaderless time < 40s
            """),
        ScenarioTemplate(
            "fallingAsleep", .raft,
            """
            scenario "A group without faults falls asleep and wakes up"
            duration 10s
            cluster
              nodes 3
              run raft
              raft quiesce-after 4
            workload kv
              rate 4/s
            expect
              leader changes == 0
            """),
        // A heartbeat to the preferred voter is always in flight, which must not be mistaken for a missing reply.
        ScenarioTemplate(
            "farFavourites", .raft,
            """
            scenario "The preferred voter restarts behind a long link"
            duration 40s
            cluster
              nodes 3
              run raft
              raft priority n1 10
              raft election-timeout 1s..2s
            network
              latency 100ms
            timeline
              at 10s  crash n1 for 5s
            expect
              at end: leader is n1
            """),
        ScenarioTemplate(
            "saturatedLinks", .raft, weight: 0,
            """
            scenario "Writes fill the links"
            duration 8s
            cluster
              nodes 3
              run raft
            network
              bandwidth 256KiB/s
            workload kv
              clients 100  rate 1000/s  values 1KiB  on leader  from 2s until 6s
              mix put 100%
            expect
              always raft-stability
            """),
        ScenarioTemplate(
            "quiescentLearners", .raft, weight: 0,
            """
            scenario "A learner restarts in a quiescent group"
            duration 10s
            cluster
              nodes 4
              run raft
              raft learner n4  quiesce-after 4
            workload propose rate 10/s from 1s until 2s
            timeline
              at 5s  restart n4
            expect
              within 2s after restart: caught up
            """),
        ScenarioTemplate(
            "crashingFavourites", .raft, weight: 0,
            """
            scenario "The preferred voter is in a crash loop"
            duration 45s
            cluster
              nodes 3
              run raft
              raft priority n1 10
            timeline
              every 1500ms from 4s  crash n1 for 700ms
            expect
              always raft-stability
            """),
        ScenarioTemplate(
            "absentVoters", .membership,
            """
            scenario "Nodes that cannot be reached are to vote, and are removed again"
            duration 20s
            cluster
              nodes 6
              run raft
              raft voters n1..n3
            network
              latency uniform 1ms..10ms
              link n1..n3 <-> n4..n6 loss 100%
            workload propose rate 20/s until 16s
            timeline
              at 3s   add n4..n6
              at 10s  remove n4..n6
            expect
              always raft-settles
            """),
    ]
}
