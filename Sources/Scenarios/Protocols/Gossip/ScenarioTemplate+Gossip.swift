import MeshCore

/// Templates for gossip with skewed clocks, single-packet messages and low-bandwidth links.
extension ScenarioTemplate {
    static let gossip: [ScenarioTemplate] = [
        ScenarioTemplate(
            "gossip", .gossip,
            """
            scenario "Two nodes write the same key at the same moment"
            duration 40s
            cluster
              nodes 6
              run gossip
              gossip interval 200ms
            disk
              fsync 1ms..5ms
            timeline
              at 2s  set "k" = "left" on n1
              at 2s  set "k" = "right" on n2
              at 3s  set "other" = "value" on n3
            expect
              always gossip-convergence
              always gossip-no-lost-write
            """),
        ScenarioTemplate(
            "lostNews", .gossip, weight: 0,
            """
            scenario "News is lost on the way, the middle of it too"
            duration 30s
            cluster
              nodes 4
              run gossip
              gossip interval 200ms
            network
              loss 60% of gossip.push
            workload gossip
              clients 4  rate 10/s  keys 200
              mix set 100%
              from 1s until 8s
            timeline
              at 3s  isolate n4
              at 6s  heal
            expect
              always gossip-convergence
              always gossip-no-lost-write
            """),
        ScenarioTemplate(
            "endings", .gossip,
            """
            scenario "A sleeper holds what the others have buried"
            duration 40s
            cluster
              nodes 4
              run gossip
              gossip interval 200ms  retention 600s
            timeline
              at 1s  set "lease" = "old" on n1
              at 1s  set "session" = "open" on n2
              at 4s  isolate n4
              at 5s  set "lease" = "new" expires 3s on n2
              at 6s  delete "session" on n3
              at 15s  heal
            expect
              always gossip-convergence
            """),
        ScenarioTemplate(
            "packets", .gossip,
            """
            scenario "Two halves compare in messages of one packet"
            duration 60s
            cluster
              nodes 3
              run gossip
              gossip interval 200ms  message-limit 1400B
            network
              latency uniform 1ms..30ms
            workload gossip
              rate 40/s  keys 200
              mix set 100%
              from 1s until 12s
            timeline
              at 3s  partition n1 | n2..n3 for 8s
            expect
              always gossip-convergence
              always gossip-no-lost-write
            """),
        // Nodes that start another anti-entropy round before a reply can arrive would fill the link with duplicates.
        ScenarioTemplate(
            "thinNewcomers", .gossip,
            """
            scenario "A newcomer behind a thin link"
            duration 130s
            cluster
              nodes 2
              run gossip
            network
              latency uniform 5ms..15ms
              bandwidth 8KiB/s
            workload gossip
              rate 100/s  keys 2000  values 400B  on n1
              mix set 100%
              until 10s
            timeline
              at 0s   partition n1 | n2
              at 12s  heal
            expect
              within 110s after heal: converged
            """),
        ScenarioTemplate(
            "skewedEndings", .gossip,
            """
            scenario "A value of a writer whose clock is ahead"
            duration 40s
            cluster
              nodes 5
              run gossip
              gossip interval 1s  drift-limit 60s
            network
              latency uniform 1ms..30ms
            timeline
              at 1s  clock n5 jump +50s
              at 5s  set "k" = "v" expires 10s on n5
              at 8s  crash n5
            expect
              within 5s after set: all know "k"
              at end: nobody knows "k"
            """),
        ScenarioTemplate(
            "wrongClocks", .gossip,
            """
            scenario "A clock that is wrong for a while and right again"
            duration 90s
            cluster
              nodes 4
              run gossip
              gossip interval 200ms
            network
              latency uniform 1ms..30ms
            timeline
              at 3s   clock n1 jump +2h
              at 5s   set "a" = "old" on n1
              at 10s  clock n1 jump -2h
              at 30s  set "b" = "1" on n1
              at 40s  set "a" = "new" on n2
            expect
              within 20s after set "b": all know "b"
              always gossip-convergence
              at end: all know "a" = "new"
            """),
        ScenarioTemplate(
            "sharedWrongClocks", .gossip,
            """
            scenario "Two clocks are ahead at overlapping times"
            duration 50s
            cluster
              nodes 2
              run gossip
              gossip interval 500ms
            timeline
              at 5s   clock n1 jump +2h
              at 8s   set "a" = "1" on n1
              at 10s  clock n2 jump +2h
              at 11s  set "a" = "2" on n2
              at 15s  clock n1 jump -2h
              at 18s  set "b" = "3" on n2
              at 20s  clock n2 jump -2h
            expect
              always gossip-convergence
              always gossip-no-lost-write
            """),
        ScenarioTemplate(
            "steadyWriters", .gossip, weight: 0,
            """
            scenario "Many nodes write without any fault, and then stop"
            duration 35s
            cluster
              nodes 5
              run gossip
              gossip push-interval 50ms
            workload gossip
              clients 10  rate 20/s  keys 40
              mix set 100%
              until 3s
            expect
              always gossip-stability
            """),
    ]
}
