public import MeshCore

extension Scenario {
    /// A change that a line of the timeline makes to the cluster or its world.
    ///
    /// Each action has three parts in this file: its case, its row in `ActionKind.row` and its text in `coded(by:)`.
    /// `Run.perform` carries it out.
    public enum Action: Equatable, Sendable {
        /// Splits the network: `partition {n1, n2} | {n3} | rest`, `partition halves`.
        case partition(Partition)
        /// Cuts nodes off from all others, in both directions; the nodes of a set keep each other.
        case isolate(Target)
        /// Cuts links: nothing gets through, `cut n1 -> n2`, `cut leader <-> any`.
        case cut(Links)
        /// Takes cuts back: `uncut n1 -> n2`; `nil` (`uncut`) means every cut.
        case uncut(Links?)
        /// Ends every partition, isolation and cut.
        case heal
        /// Ends everything the timeline did to the world.
        ///
        /// Partitions, cuts, clogs, conditions, pauses, slow nodes, slow and stalled disks and drifting clocks end, and
        /// crashed nodes restart: `heal everything`. Clocks stay as far off as they are.
        case healEverything
        /// Changes how links treat messages: `loss 30% on n1 -> n2 of raft.vote for 2s`.
        case degrade(LinkRule)
        /// Holds back what travels on links until it is unclogged; nothing gets lost: `clog leader -> any`.
        case clog(Links)
        /// Lets what was held back go on: `unclog n1 -> n2`; `nil` (`unclog`) means every link.
        case unclog(Links?)
        /// Stops nodes at once: `crash leader losing unsynced`.
        case crash(Target, CrashMode)
        /// Crashes nodes at one of their next syncs: `crash n2 before sync 17 losing unsynced for 300ms`.
        case crashAtSync(Target, SyncMoment, CrashMode)
        /// Starts nodes from what their disks hold; those that run stop first.
        case restart(Target)
        /// Starts nodes that are down; a node that no line acted on before does not exist until then.
        case start(Target)
        /// Freezes nodes; messages and timers wait.
        case pause(Target)
        /// Lets paused nodes go on.
        case resume(Target)
        /// Makes nodes take longer for each step: `slow n3 by 10x`.
        case slow(Target, by: Setting<Factor>)
        /// Changes the clocks of nodes: `clock n3 jump -2s`.
        case clock(Target, ClockChange)
        /// Draws all random decisions from here on from another seed: `reseed 17`.
        case reseed(UInt64)
        /// Keeps disks from finishing anything: `stall disk on n3 for 2s`.
        case stallDisk(Target)
        /// Makes each write and each fsync take so long: `slow disk on n3 to 50ms..100ms`.
        case slowDisk(Target, to: IntervalRange)
        /// Lets disks do something wrong: `torn write on n2`, `disk full on leader for 4s`.
        case diskFault(DiskFault, on: Target)
        /// Sets a key of the gossip state: `set "config:theme" = "dark" on n1`.
        case set(key: Bytes, value: Bytes, expires: Setting<Interval>?, on: Target)
        /// Deletes a key of the gossip state: `delete "config:theme" on n1`.
        case delete(key: Bytes, on: Target)
        /// Subscribes to keys of the gossip state: `subscribe "cursor:*" on n1`.
        case subscribe(pattern: Bytes, on: Target)
        /// Proposes a command to Raft: `propose "text" on leader`.
        case propose(Bytes, on: Target)
        /// Transfers leadership, to a node or to the voter that is ready soonest: `transfer leader to n2`, `transfer
        /// leadership`.
        case transfer(to: Target?)
        /// Lets nodes leave the cluster gracefully.
        case leave(Target)
        /// Changes the metadata of members: `describe n3 region "eu" capability "gpu"`.
        case describe(Target, Swim.Metadata)
        /// Changes the members of the Raft group: `add n4 as learner`, `change voters to n2, n3, n4`.
        ///
        /// The leader is asked, or another node that forwards the request: `remove n3 on follower`.
        case members(MemberChange, on: Target?)
        /// Switches a fault on that the nodes' own code asks for: `fault "flush is slow" on n3 for 2s`.
        case trip(Bytes, on: Target)
        /// Lets members of a channel lie: `byzantine n3 forks for 5s`.
        case lie(Lie, by: Target)
        /// Replaces an older build by today's: `upgrade n1`.
        case upgrade(Target)
        /// Puts the build of the released commit on nodes: `downgrade n1`.
        case downgrade(Target)
    }

    /// The name of an action, as events refer to it (`within 2s after heal`).
    public enum Verb: UInt8, Equatable, Sendable, CaseIterable {
        case partition, isolate, cut, uncut, heal, degrade, clog, unclog, crash, restart, start, pause, resume, slow
        case clock, disk, set, delete, propose, leave, subscribe, transfer, change, reseed, describe
        case fault, upgrade, downgrade
    }

    /// An action without what it is done to: one row of the table.
    package enum ActionKind: UInt8, CaseIterable, Sendable {
        case partition, isolate, cut, uncut, heal, healEverything, degrade, clog, unclog, crash, crashAtSync, restart
        case start, pause, resume, slow, clock, reseed, stallDisk, slowDisk, diskFault, set, delete, subscribe, propose
        case transfer, leave, describe, members, trip, lie, upgrade, downgrade
    }
}

// MARK: - The table

private let n1 = Scenario.Target.node(NodeID(1))
private let n3 = Scenario.Target.node(NodeID(3))
private let link = Scenario.Links(from: n1, to: n3)
private let lossy = {
    var conditions = Scenario.LinkConditions()
    conditions.loss = .fixed(Ratio(millionths: 300_000))
    return Scenario.LinkRule(links: link, kinds: ["raft.vote"], conditions: conditions)
}()
private let late = {
    var conditions = Scenario.LinkConditions()
    conditions.latency = .constant(.fixed(.milliseconds(80)))
    return Scenario.LinkRule(links: link, conditions: conditions)
}()

extension Scenario.ActionKind {
    /// The properties of the action beside its text.
    var row: ActionRow {
        switch self {
        case .partition:
            ActionRow(
                "partition", .partition, .fault, of: .network,
                (
                    .partition(.groups([n1, .list([n3, .leader]), .rest])),
                    "separates these groups; nodes in none of them form one more, a node in two of them is a bridge"
                ),
                (.partition(.halves), "separates two random halves"),
                (.partition(.ring), "each node reaches only its two neighbours"),
                (.partition(.bridge(n3)), "separates two random halves, both connected to n3"))
        case .isolate:
            ActionRow("isolate", .isolate, .fault, of: .network, (.isolate(n3), "these nodes reach only each other"))
        case .cut:
            ActionRow(
                "cut", .cut, .fault, of: .network, (.cut(link), "drops all messages; `<->` means both directions"))
        case .uncut:
            ActionRow(
                "uncut", .uncut, .restoring, of: .network,
                (.uncut(link), "ends the cuts written this way; if there are none, opens these links"),
                (.uncut(nil), "ends all cuts"))
        case .heal:
            ActionRow("heal", .heal, .restoring, of: .network, (.heal, "ends all partitions, isolations and cuts"))
        case .healEverything:
            ActionRow(
                "heal", .heal, .restoring, of: .network,
                (
                    .healEverything,
                    "ends every fault of the timeline and restarts crashed nodes; damage to disks stays"
                ))
        case .degrade:
            ActionRow(
                "degrade", .degrade, .fault, of: .network,
                onProcesses: "a connection resends lost data and keeps its order",
                (.degrade(lossy), "changes any [conditions](#network); without `on` of all links"),
                (.degrade(late), "latency and bandwidth can also change for real processes"))
        case .clog:
            ActionRow(
                "clog", .clog, .fault, of: .network, (.clog(link), "holds messages back without loss until it ends"))
        case .unclog:
            ActionRow(
                "unclog", .unclog, .restoring, of: .network,
                (.unclog(link), "ends the clogs written this way; if there are none, opens these links"),
                (.unclog(nil), "ends all clogs"))
        case .crash:
            ActionRow(
                "crash", .crash, .fault, of: .nodes,
                (.crash(n3, .cleanly), "the process dies; its written data stays on the disk. `crash n3` means this"),
                (.crash(n3, .losingUnsynced), "power failure: only synced data stays on the disk"),
                (.crash(n3, .wiped), "the disk is empty afterwards"))
        case .crashAtSync:
            ActionRow(
                "disk", .disk, .fault, of: .nodes, onProcesses: "the disk is the real one",
                (
                    .crashAtSync(n3, Scenario.SyncMoment(.fixed(17), isBefore: true), .losingUnsynced),
                    "crashes the node at its 17th sync from now, just before it takes effect; `for` sets the downtime"
                ),
                (
                    .crashAtSync(n3, Scenario.SyncMoment(.fixed(17), isBefore: false), .cleanly),
                    "the same after the sync, before the node is notified"
                ))
        case .restart:
            ActionRow(
                "restart", .restart, .restoring, of: .nodes,
                (.restart(n3), "starts nodes from their disks; a running node stops first"))
        case .start:
            ActionRow(
                "start", .start, .change, of: .nodes,
                (
                    .start(n3),
                    "starts nodes that an earlier line crashed; others do not exist until then"
                ))
        case .pause:
            ActionRow(
                "pause", .pause, .fault, of: .nodes, (.pause(n3), "freezes nodes; their messages and timers wait"))
        case .resume: ActionRow("resume", .resume, .restoring, of: .nodes, (.resume(n3), "lets paused nodes go on"))
        case .slow:
            ActionRow(
                "slow", .slow, .fault, of: .nodes, onProcesses: "a process cannot be slowed down by a factor",
                (
                    .slow(n3, by: .fixed(.init(thousandths: 10_000))),
                    "each step takes ten times as long: 1 ms instead of 100 us"
                ))
        case .clock:
            ActionRow(
                "clock", .clock, .fault, of: .nodes, onProcesses: "all processes share the clock of the machine",
                (.clock(n3, .skew(.fixed(.milliseconds(200)))), "the clock is ahead by this much"),
                (.clock(n3, .drift(.fixed(.init(partsPerBillion: 500_000)))), "the clock runs faster by this much"),
                (.clock(n3, .jump(.fixed(.seconds(-2)))), "the clock jumps once"))
        case .reseed:
            ActionRow(
                "reseed", .reseed, .preparation, of: .nodes, onProcesses: "real runs have no seed",
                (.reseed(17), "random decisions follow seed 17 from here on; earlier ones stay"))
        case .stallDisk:
            ActionRow(
                "disk", .disk, .fault, of: .disks, onProcesses: "the disk is the real one",
                (.stallDisk(n3), "no operation completes"))
        case .slowDisk:
            ActionRow(
                "disk", .disk, .fault, of: .disks, onProcesses: "the disk is the real one",
                (
                    .slowDisk(n3, to: .init(.milliseconds(50), .milliseconds(100))),
                    "every write and fsync takes this long"
                ))
        case .diskFault:
            ActionRow(
                "disk", .disk, .fault, of: .disks, onProcesses: "the disk is the real one",
                forms: Scenario.DiskFault.allCases.map { (.diskFault($0, on: n3), $0.effect) })
        case .set:
            ActionRow(
                "set", .set, .change, of: .protocols, needs: [.gossip],
                (.set(key: "key", value: "value", expires: nil, on: n3), "writes to the gossip state"),
                (
                    .set(key: "key", value: "value", expires: .fixed(.seconds(5)), on: n3),
                    "writes a value that disappears after this time"
                ))
        case .delete:
            ActionRow(
                "delete", .delete, .change, of: .protocols, needs: [.gossip],
                (.delete(key: "key", on: n3), "deletes from the gossip state"))
        case .subscribe:
            ActionRow(
                "subscribe", .subscribe, .preparation, of: .protocols, needs: [.gossip],
                (.subscribe(pattern: "cursor:*", on: n3), "subscribes to matching keys"))
        case .propose:
            ActionRow(
                "propose", .propose, .change, of: .protocols, needs: [.raft],
                (.propose("text", on: .leader), "proposes a Raft command"))
        case .transfer:
            ActionRow(
                "transfer", .transfer, .change, of: .protocols, needs: [.raft],
                (.transfer(to: n3), "hands leadership to this node"),
                (.transfer(to: nil), "hands leadership to the voter that is ready first"))
        case .leave:
            ActionRow(
                "leave", .leave, .change, of: .protocols, needs: [.swim, .heartbeat],
                (
                    .leave(n3),
                    "says goodbye to the members and gives up its place in the Raft group, as `mesh leave` does"
                ))
        case .describe:
            ActionRow(
                "describe", .describe, .change, of: .protocols, needs: [.swim],
                (
                    .describe(n3, Swim.Metadata(region: "eu", address: "10.0.0.3:7000", capabilities: ["gpu", "ssd"])),
                    "publishes new metadata to all members: any of these, or nothing to clear it; at most 512 bytes"
                ))
        case .members:
            ActionRow("change", .change, .change, of: .protocols, needs: [.raft], forms: Scenario.MemberChange.forms)
        case .trip:
            ActionRow(
                "fault", .fault, .fault, of: .protocols, needs: [.own],
                onProcesses: "faults in the code are always off in production",
                (
                    .trip("the answer is forgotten", on: n3),
                    "switches on a fault that the code of your own protocol asks for"
                ))
        case .lie:
            ActionRow(
                "fault", .fault, .fault, of: .protocols, needs: [.own],
                onProcesses: "real nodes do not lie",
                (.lie(.forks, by: n3), "signs two contents with one number: half of the members get the other one"),
                (.lie(.withholds, by: n3), "shows half of its batches, and its state, to nobody"),
                (.lie(.forges, by: n3), "sends batches and states with another content under the old signatures"),
                (.lie(.replays, by: n3), "sends old batches again and again"))
        case .upgrade:
            ActionRow(
                "upgrade", .upgrade, .change, of: .nodes, onProcesses: "all processes run the same program",
                (.upgrade(n3), "replaces an [older build](#mixed-builds) by today's; running nodes restart"))
        case .downgrade:
            ActionRow(
                "downgrade", .downgrade, .change, of: .nodes, onProcesses: "all processes run the same program",
                (.downgrade(n3), "the same the other way round, as in `at 0s downgrade all`"))
        }
    }
}

// MARK: - The text

extension Scenario.Action {
    /// Passes each part to the coder in the order of the text, and returns the resulting action.
    ///
    /// Reading, writing, drawing and replacing targets all use this function.
    func coded<Coder: StatementCoder>(by c: inout Coder) throws(Coder.Failure) -> Scenario.Action {
        switch self {
        case .partition(let partition): return try .partition(partition.coded(by: &c))
        case .isolate(let target): return try .isolate(c.target(target, after: "isolate"))
        case .cut(let links): return try .cut(c.links(links, after: "cut"))
        case .uncut(let links): return try .uncut(c.links(links, after: "uncut"))
        case .heal: return try c.words("heal", self)
        case .healEverything: return try c.words("heal everything", self)
        case .degrade(let rule): return try .degrade(c.rule(rule))
        case .clog(let links): return try .clog(c.links(links, after: "clog"))
        case .unclog(let links): return try .unclog(c.links(links, after: "unclog"))
        case .crash(let target, let mode): return try c.crash(target, at: nil, mode)
        case .crashAtSync(let target, let moment, let mode): return try c.crash(target, at: moment, mode)
        case .restart(let target): return try .restart(c.target(target, after: "restart"))
        case .start(let target): return try .start(c.target(target, after: "start", as: .setup))
        case .pause(let target): return try .pause(c.target(target, after: "pause"))
        case .resume(let target): return try .resume(c.target(target, after: "resume"))
        case .slow(let target, let factor):
            return try .slow(c.target(target, after: "slow"), by: c.setting(factor, .factor, after: "by"))
        case .clock(let target, let change):
            return try .clock(c.target(target, after: "clock"), change.coded(by: &c))
        case .reseed(let seed): return try .reseed(c.number(seed, "a seed such as 17", after: "reseed"))
        case .stallDisk(let target): return try .stallDisk(c.target(target, after: "stall disk on"))
        case .slowDisk(let target, let lengths):
            return try .slowDisk(c.target(target, after: "slow disk on"), to: c.range(lengths, after: "to"))
        case .diskFault(let fault, let target):
            try c.words(fault.words)
            return try .diskFault(fault, on: c.target(target, after: "on"))
        case .set(let key, let value, let expires, let target):
            return try .set(
                key: c.key(key, after: "set"), value: c.text(value, "a value", after: "="),
                expires: c.option("expires", expires != nil) ? c.setting(expires ?? .fixed(.zero), .duration) : nil,
                on: c.target(target, after: "on"))
        case .delete(let key, let target):
            return try .delete(key: c.key(key, after: "delete"), on: c.target(target, after: "on"))
        case .subscribe(let pattern, let target):
            return try .subscribe(pattern: c.key(pattern, after: "subscribe"), on: c.target(target, after: "on"))
        case .propose(let text, let target):
            return try .propose(c.text(text, "a command", after: "propose"), on: c.target(target, after: "on"))
        case .transfer(nil): return try c.words("transfer leadership", self)
        case .transfer(let target?): return try .transfer(to: c.target(target, after: "transfer leader to"))
        case .leave(let target): return try .leave(c.target(target, after: "leave"))
        case .describe(let target, let metadata):
            return try .describe(c.target(target, after: "describe"), c.metadata(metadata))
        case .members(let change, let asked): return try .members(change.coded(by: &c), on: c.asked(asked))
        case .trip(let name, let target):
            return try .trip(c.key(name, after: "fault"), on: c.target(target, after: "on"))
        case .lie(let lie, let target):
            let liar = try c.target(target, after: "byzantine")
            return try .lie(c.choice(lie, among: Words.lies, "a lie such as \"forks\""), by: liar)
        case .upgrade(let target): return try .upgrade(c.target(target, after: "upgrade"))
        case .downgrade(let target): return try .downgrade(c.target(target, after: "downgrade"))
        }
    }

    /// Its row of the table.
    package var kind: Scenario.ActionKind {
        switch self {
        case .partition: .partition
        case .isolate: .isolate
        case .cut: .cut
        case .uncut: .uncut
        case .heal: .heal
        case .healEverything: .healEverything
        case .degrade: .degrade
        case .clog: .clog
        case .unclog: .unclog
        case .crash: .crash
        case .crashAtSync: .crashAtSync
        case .restart: .restart
        case .start: .start
        case .pause: .pause
        case .resume: .resume
        case .slow: .slow
        case .clock: .clock
        case .reseed: .reseed
        case .stallDisk: .stallDisk
        case .slowDisk: .slowDisk
        case .diskFault: .diskFault
        case .set: .set
        case .delete: .delete
        case .subscribe: .subscribe
        case .propose: .propose
        case .transfer: .transfer
        case .leave: .leave
        case .describe: .describe
        case .members: .members
        case .trip: .trip
        case .lie: .lie
        case .upgrade: .upgrade
        case .downgrade: .downgrade
        }
    }
}
