import MeshCore

/// Templates for flooding, the HyParView overlay and Plumtree.
extension ScenarioTemplate {
    static let broadcast: [ScenarioTemplate] = [
        ScenarioTemplate(
            "floods", .gossip,
            """
            scenario "Messages take long and short ways at once"
            duration 20s
            cluster
              nodes 16
              run broadcast
              broadcast degree 4  ttl 4
            network
              latency uniform 1ms..60ms
              duplicate 5%
            workload broadcast
              rate 40/s
              mix broadcast 70% send 30%
              from 1s until 12s
            """),
        ScenarioTemplate(
            "steadyRumors", .gossip,
            """
            scenario "Every message is repeated for a few rounds"
            duration 32s
            cluster
              nodes 5
              run broadcast
              broadcast fanout 2  rounds 3  interval 500ms
            network
              latency uniform 1ms..20ms
            workload broadcast
              rate 6/s
            expect
              always broadcast-stability
            """),
        ScenarioTemplate(
            "trees", .gossip,
            """
            scenario "A lossy tree of which most crashes"
            duration 50s
            cluster
              nodes 20
              run plumtree
              plumtree graft 200ms  compare 1s  keep 10s
              hyparview beat 300ms
            network
              latency uniform 5ms..30ms
            workload broadcast
              rate 5/s
              from 8s until 25s
            timeline
              at 10s  loss 30% for 10s
              at 15s  crash random 12
            expect
              always broadcast-reaches-all
            """),
        // Requests to the silent node must not fill the request window and block all other requests.
        ScenarioTemplate(
            "silentTellers", .gossip,
            """
            scenario "One node announced messages, and stopped"
            duration 60s
            cluster
              nodes 5
              run plumtree
              plumtree graft-retry 2s  compare 1s
            network
              latency 5ms..20ms
            workload broadcast
              rate 60/s  values 64B
              on n1
              from 2s until 6s
            workload broadcast
              rate 10/s  values 64B
              on n2
              from 6s until 12s
            timeline
              at 2s  loss 100% on n1 -> any of plumtree.payload for 4s
              at 6s  pause n1
              at 6s  loss 60% for 6s
            expect
              always broadcast-reaches-all
            """),
        // The restarted node has only later messages, so requests to it for earlier ones go unanswered.
        ScenarioTemplate(
            "forgetfulTellers", .gossip,
            """
            scenario "A node announced messages, and restarted without them"
            duration 50s
            cluster
              nodes 2
              run plumtree
            network
              latency 5ms..20ms
            workload broadcast
              rate 20/s  values 64B
              until 16s
            timeline
              at 12s  crash n2 cleanly for 400ms
              at 12s  loss 100% on n1 -> n2 of plumtree.payload for 3s
              at 14s  crash n1 cleanly for 1s
            expect
              always broadcast-reaches-all
            """),
        ScenarioTemplate(
            "calmTrees", .gossip,
            """
            scenario "A tree nobody disturbs"
            duration 63s
            cluster
              nodes 30
              run plumtree
            network
              latency uniform 5ms..30ms
            workload broadcast
              rate 10/s
              on n3
              from 12s until 32s
            expect
              always broadcast-reaches-all
              always plumtree-tree
            """),
        ScenarioTemplate(
            "manySenders", .gossip,
            """
            scenario "Messages of many senders overlap"
            duration 50s
            cluster
              nodes 12
              run plumtree
            network
              latency uniform 15ms..30ms
            workload broadcast
              rate 20/s
              from 10s until 50s
            expect
              always broadcast-stability
            """),
        ScenarioTemplate(
            "bridges", .gossip,
            """
            scenario "One far link joins two halves of a mesh"
            duration 85s
            cluster
              nodes 24
              run broadcast
              broadcast repair on
            network
              latency uniform 1ms..20ms
            workload broadcast
              rate 2/s  values 64B
              from 3s until 10s
            timeline
              at 1s  partition n1..n12 | n13..n24 | {n1, n13} for 45s
            expect
              always broadcast-safety
              always broadcast-reaches-all
            """),
        ScenarioTemplate(
            "longSleepers", .gossip,
            """
            scenario "A machine wakes up with old messages"
            duration 60s
            cluster
              nodes 6
              run broadcast, plumtree
              broadcast seen 10s  receipt 500ms
              plumtree compare 1s  keep 2s
            network
              latency uniform 5ms..50ms
            workload broadcast
              rate 10/s
              from 5s until 12s
            timeline
              at 8s  pause random 1 for 40s
            """),
    ]
}
