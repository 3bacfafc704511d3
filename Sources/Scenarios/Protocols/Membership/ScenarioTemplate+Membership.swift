import MeshCore

/// Templates for failure detection by SWIM and by heartbeats.
extension ScenarioTemplate {
    static let failureDetection: [ScenarioTemplate] = [
        ScenarioTemplate(
            "membership", .membership, weight: 0,
            """
            scenario "Members are accused and contradict"
            duration 80s
            cluster
              nodes 10
              run swim
              swim period 200ms  probe-timeout 60ms
            network
              latency uniform 1ms..10ms
            timeline
              at 5s   loss 60% for 15s
              at 22s  pause random 3 for 6s
            expect
              always swim-accuracy
            """),
        ScenarioTemplate(
            "watchers", .membership, weight: 0,
            """
            scenario "Members crash, sleep, come back and are cut in halves"
            duration 130s
            cluster
              nodes 8
              run swim
              swim period 200ms  probe-timeout 60ms  retransmit 1
            network
              latency uniform 1ms..10ms
            timeline
              at 0s   loss 50% for 3s
              at 6s   pause n2 for 12s
              at 7s   crash n3
              every 6s from 20s until 40s  crash n4 losing unsynced for 4s
              at 50s  partition halves for 15s
              at 70s  crash n8
            expect
              always swim-completeness
              always swim-accuracy
              always swim-contradiction
              always swim-silence
            """),
        ScenarioTemplate(
            "sleepers", .membership,
            """
            scenario "Whoever was deaf to its own death hears of it"
            duration 37s
            cluster
              nodes 8
              run swim
              swim period 200ms  probe-timeout 60ms
            network
              latency uniform 1ms..10ms
            timeline
              at 25s  cut n1..n7 -> n8
              at 29s  heal
            expect
              always swim-contradiction
            """),
        ScenarioTemplate(
            "tellers", .membership,
            """
            scenario "Members tell something of themselves, restart and forget it"
            duration 90s
            cluster
              nodes 8
              run swim
              swim period 200ms  probe-timeout 60ms
            network
              latency uniform 1ms..10ms
            timeline
              at 3s   describe n2 region "eu" capability "gpu"
              at 4s   describe n3 region "us"
              at 6s   crash n3 losing unsynced for 1s
              at 10s  loss 30% for 3s
              at 11s  describe n4, n5 region "asia"
            expect
              always swim-copies
              always swim-metadata
            """),
        ScenarioTemplate(
            "timeAlone", .membership, weight: 4,
            """
            scenario "A member returns after a minute alone"
            duration 100s
            cluster
              nodes 12
              run swim
            timeline
              at 10s  isolate n3 for 60s
            expect
              deaths <= 22
            """),
        ScenarioTemplate(
            "shortLives", .membership,
            """
            scenario "A node restarts again and again while its heartbeats overtake each other"
            duration 20s
            cluster
              nodes 3
              run heartbeat
              heartbeat interval 500ms  suspect 2s  dead 5s
            timeline
              at 2s  reorder 50% by 1500ms on n1 -> any for 6s
              every 200ms from 2s until 7s  crash n1 cleanly for 60ms
            expect
              always swim-accuracy
            """),
        ScenarioTemplate(
            "loneAccusers", .membership,
            """
            scenario "Few accuse, and not at once"
            duration 30s
            cluster
              nodes 5
              run swim
              swim period 200ms  probe-timeout 60ms  suspicion 2
            network
              latency uniform 1ms..10ms
              loss 20%
            timeline
              at 3s   crash n5
              at 8s   cut n1 <-> n2..n4 for 2s
              at 14s  crash n4 for 3s
            expect
              always swim-transitions
              always swim-patience
            """),
        ScenarioTemplate(
            "longSleep", .membership, weight: 0,
            """
            scenario "A member sleeps until the tombstone of another has expired"
            duration 50s
            cluster
              nodes 5
              run swim
              swim period 200ms  probe-timeout 60ms  retention 2s
            timeline
              at 2s  pause n1 for 15s
              at 4s  crash n5 for 25s
            expect
              always swim-stability
            """),
        ScenarioTemplate(
            "heldHeartbeats", .membership, weight: 0,
            """
            scenario "Heartbeats arrive long after their sender has crashed"
            duration 20s
            cluster
              nodes 3
              run heartbeat
              heartbeat interval 500ms  suspect 2s  dead 5s
            timeline
              at 2s  clog n3 -> any for 12s
              at 4s  crash n3
            expect
              always swim-safety
            """),
    ]
}
