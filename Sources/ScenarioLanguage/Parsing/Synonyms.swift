import MeshCore

/// The tables of rewrite rules from common phrasings to the language's own keywords.
///
/// The rules apply only to lines that fail to parse as written, and a rewrite is accepted only if it parses. See
/// ``PhrasePattern`` for the pattern syntax.
enum Synonyms {
    typealias Table = [(pattern: Bytes, replacement: Bytes)]

    static let all: [Table] = [
        actions, links, clocksAndDisks, times, targets, events, conditions, views, comparisons, settings,
    ]

    private static let actions: Table = [
        ("kill", "crash"), ("stop", "crash"), ("terminate", "crash"), ("shutdown", "crash"), ("shut down", "crash"),
        ("take down", "crash"), ("fail", "crash"), ("power off", "crash"), ("kill -9", "crash"),
        ("crash $ with power loss", "crash $1 losing unsynced"), ("power failure on $", "crash $1 losing unsynced"),
        ("power loss on $", "crash $1 losing unsynced"), ("power failure of $", "crash $1 losing unsynced"),
        ("crash $ hard", "crash $1 losing unsynced"),
        ("wipe disk on $", "crash $1 wiped"), ("wipe disk of $", "crash $1 wiped"), ("wipe $", "crash $1 wiped"),
        ("reboot", "restart"), ("bounce", "restart"), ("bring back", "restart"), ("bring up", "restart"),
        ("recover", "restart"), ("revive", "restart"), ("boot", "start"), ("restart all crashed", "restart crashed"),
        ("freeze", "pause"), ("suspend", "pause"), ("hang", "pause"), ("halt", "pause"), ("block", "pause"),
        ("unfreeze", "resume"), ("unpause", "resume"), ("continue", "resume"), ("thaw", "resume"), ("wake", "resume"),
        ("slow down", "slow"), ("slowdown", "slow"), ("throttle", "slow"),
        ("transfer leadership to", "transfer leader to"), ("transfer lead to", "transfer leader to"),
        ("move leader to", "transfer leader to"), ("move leadership to", "transfer leader to"),
        ("make $ leader", "transfer leader to $1"), ("elect", "transfer leader to"),
        ("transfer leader", "transfer leadership"), ("transfer lead", "transfer leadership"),
        ("add learner $", "add $1 as learner"), ("add witness $", "add $1 as witness"), ("add voter", "add"),
        ("add voters", "add"), ("add member", "add"), ("remove voter", "remove"), ("remove member", "remove"),
        ("set voters to", "change voters to"), ("change members to", "change voters to"), ("decommission", "leave"),
        ("write", "set"), ("put", "set"), ("set $ to $ on", "set $1 = $2 on"), ("set $ : $ on", "set $1 = $2 on"),
        ("set $ on $ ttl #", "set $1 expires $3 on $2"), ("set $ on $ expires #", "set $1 expires $3 on $2"),
        ("set $ on $ expires in #", "set $1 expires $3 on $2"),
        ("set $ on $ expires after #", "set $1 expires $3 on $2"),
        ("expires in", "expires"), ("expires after", "expires"), ("expiring in", "expires"), ("ttl", "expires"),
        ("with ttl", "expires"), ("unset", "delete"), ("set key", "set"), ("from cluster", ""),
        ("from the cluster", ""), ("crash $ $", "crash $1 , $2"), ("restart $ $", "restart $1 , $2"),
        ("start $ $", "start $1 , $2"), ("pause $ $", "pause $1 , $2"), ("resume $ $", "resume $1 , $2"),
        ("to the cluster", ""),
    ]

    private static let links: Table = [
        ("disconnect $ from $", "cut $1 <-> $2"), ("disconnect $ and $", "cut $1 <-> $2"),
        ("disconnect $ $", "cut $1 <-> $2"), ("disconnect", "isolate"), ("disconnect", "cut"), ("cut off", "isolate"),
        ("cut off", "cut"), ("isolate $ from $", "cut $1 <-> $2"), ("cut $ from $", "cut $1 <-> $2"),
        ("cut $ and $", "cut $1 <-> $2"), ("cut link", "cut"), ("cut links", "cut"), ("cut $ to $", "cut $1 -> $2"),
        ("cut $ $", "cut $1 <-> $2"), ("unplug", "isolate"), ("separate", "partition"), ("split", "partition"),
        ("split network", "partition"), ("partition network", "partition"), ("partition $ from $", "partition $1 | $2"),
        ("partition $ and $", "partition $1 | $2"), ("partition $ vs $", "partition $1 | $2"),
        ("partition $ / $", "partition $1 | $2"), ("partition $ <-> $", "partition $1 | $2"),
        ("partition random", "partition halves"), ("network partition", "partition halves"),
        ("partition half", "partition halves"),
        ("partition $ , $ | $ , $ with bridge $", "partition { $1 , $2 , $5 } | { $3 , $4 , $5 }"),
        ("partition { $ } | { $ } with bridge $", "partition { $1 , $3 } | { $2 , $3 }"),
        ("partition $ | $ with bridge $", "partition { $1 , $3 } | { $2 , $3 }"),
        ("heal all", "heal everything"), ("heal partition", "heal"), ("heal partitions", "heal"),
        ("heal network", "heal"), ("unpartition", "heal"), ("reconnect $ and $", "uncut $1 <-> $2"),
        ("reconnect $ to $", "uncut $1 <-> $2"), ("reconnect $ <-> $", "uncut $1 <-> $2"),
        ("reconnect $ -> $", "uncut $1 -> $2"), ("reconnect", "heal"), ("heal $ <-> $", "uncut $1 <-> $2"),
        ("heal $ -> $", "uncut $1 -> $2"), ("restore everything", "heal everything"), ("restore network", "heal"),
        ("drop # of messages", "loss $1"), ("drop # of packets", "loss $1"), ("drop # messages", "loss $1"),
        ("drop # packets", "loss $1"), ("drop", "loss"), ("lose", "loss"), ("drop messages", "cut"), ("drop", "cut"),
        ("packet loss", "loss"), ("message loss", "loss"), ("packet-loss", "loss"), ("lossy", "loss"),
        ("delay $ by #", "latency plus $2 on $1"), ("delay messages by", "latency plus"), ("delay by", "latency plus"),
        ("delay", "latency plus"), ("lag", "latency plus"), ("add # latency", "latency plus $1"),
        ("add latency", "latency plus"), ("latency +", "latency plus"), ("extra latency", "latency plus"),
        ("latency $ by #", "latency plus $2 $1"), ("between $ and $", "on $1 <-> $2"), ("from $ to $", "on $1 -> $2"),
        ("on $ to $", "on $1 -> $2"), ("on $ and $", "on $1 <-> $2"), ("^ $ on $ -> $", "link $2 -> $3 $1"),
        ("^ $ on $ <-> $", "link $2 <-> $3 $1"), ("^ $ on $", "link $2 $1"), (">", "->"), ("- >", "->"), ("= >", "->"),
        ("duplicates", "duplicate"), ("duplication", "duplicate"), ("reordering", "reorder"),
        ("corruption", "corrupt"), ("throughput", "bandwidth"), ("limit bandwidth to", "bandwidth"),
        ("limit bandwidth on $ to #", "bandwidth $2 on $1"), ("hold", "clog"),
        ("block $ -> $", "cut $1 -> $2"), ("block $ <-> $", "cut $1 <-> $2"), ("reconnect $", "uncut $1 <-> any"),
        ("heal $", "uncut $1 <-> any"), ("isolate $ $", "isolate $1 , $2"),
        ("partition $ $ | $", "partition $1 , $2 | $3"), ("partition $ | $ $", "partition $1 | $2 , $3"),
    ]

    private static let clocksAndDisks: Table = [
        ("jump clock on $ by #", "clock $1 jump $2"), ("jump clock of $ by #", "clock $1 jump $2"),
        ("skew clock on $ by #", "clock $1 skew $2"), ("skew clock of $ by #", "clock $1 skew $2"),
        ("drift clock on $ by #", "clock $1 drift $2"), ("drift clock of $ by #", "clock $1 drift $2"),
        ("clock jump on $ by #", "clock $1 jump $2"), ("clock skew on $ by #", "clock $1 skew $2"),
        ("clock skew # on $", "clock $2 skew $1"), ("clock jump # on $", "clock $2 jump $1"),
        ("clock drift # on $", "clock $2 drift $1"), ("skew $ by #", "clock $1 skew $2"),
        ("clock on", "clock"), ("clock of", "clock"), ("jump by", "jump"), ("skew by", "skew"), ("drift by", "drift"),
        ("jump to", "jump"), ("ahead by", "skew"), ("clock $ ahead #", "clock $1 skew $2"), ("offset", "skew"),
        ("clock $ #", "clock $1 skew $2"),
        ("fill disk on", "disk full on"), ("fill disk of", "disk full on"), ("full disk on", "disk full on"),
        ("fill", "disk full on"), ("disk full of", "disk full on"), ("disk stall on", "stall disk on"),
        ("disk slow on", "slow disk on"),
        ("freeze disk on", "stall disk on"), ("hang disk on", "stall disk on"), ("stop disk on", "stall disk on"),
        ("stall disk of", "stall disk on"), ("slow disk of", "slow disk on"),
        ("slow disk on $ by # .. #", "slow disk on $1 to $2 .. $3"),
        ("corrupt disk on", "bit-rot on"), ("corrupt disk of", "bit-rot on"), ("fail fsync on", "failed fsync on"),
        ("fail write on", "failed write on"), ("tear write on", "torn write on"),
    ]

    private static let times: Table = [
        ("^ after #", "at $1"), ("^ in #", "at $1"), ("^ # :", "at $1"), ("^ t = #", "at $1"), ("^ @ #", "at $1"),
        ("^ at t = #", "at $1"), ("^ from # until # $", "$3 from $1 until $2"),
        ("^ from # to # $", "$3 from $1 until $2"), ("^ between # and # $", "$3 from $1 until $2"),
        ("^ at # $ until #", "$2 from $1 until $3"), ("^ $ from # to #", "$1 from $2 until $3"),
        ("^ $ at #", "at $2 $1"), ("^ $ every #", "every $2 $1"),
        ("^ each", "every"), ("^ if", "when"), ("^ once", "when"), ("^ on", "when"), ("^ as soon as", "when"),
        ("^ every time", "whenever"), ("^ each time", "whenever"), ("during", "for"), ("lasting", "for"),
        ("for", "lasting"), ("to", "until"), ("till", "until"), ("starting at", "from"),
        ("# to #", "$1 .. $2"), ("between # and #", "$1 .. $2"), ("about #", "~ $1"), ("around #", "~ $1"),
        ("then", ""), ("again", ""), ("forever", ""), ("immediately", ""), ("now", ""), ("please", ""),
    ]

    private static let targets: Table = [
        ("# nodes", "random $1"), ("# followers", "random $1 followers"), ("# of", "random $1 of"),
        ("# random", "random $1"), ("# random nodes", "random $1"), ("two nodes", "random 2"), ("a node", "random 1"),
        ("two followers", "random 2 followers"), ("three nodes", "random 3"),
        ("any node", "random 1"), ("one node", "random 1"), ("some node", "random 1"), ("random node", "random 1"),
        ("one follower", "follower"), ("any follower", "follower"), ("some follower", "follower"),
        ("one of", "random 1 of"), ("any of", "random 1 of"), ("all nodes", "all"), ("every node", "all"),
        ("everyone", "all"), ("everybody", "all"), ("everything", "all"), ("all followers", "followers"),
        ("every follower", "followers"), ("all except", "all but"), ("all other nodes", "rest"),
        ("everyone else", "rest"), ("all others", "rest"), ("the others", "rest"), ("others", "rest"),
        ("old leader", "previous leader"), ("former leader", "previous leader"), ("current leader", "leader"),
        ("new leader", "leader"), ("master", "leader"), ("primary", "leader"), ("leaders", "leader"),
        ("secondary", "follower"), ("backup", "follower"), ("backups", "followers"), ("secondaries", "followers"),
        ("dead", "crashed"), ("quorum", "majority"), ("of nodes", ""), ("of the nodes", ""), ("and", ","), ("a", ""),
        ("an", ""), ("the", ""), ("node", ""),
        ("nodes", ""), ("server", ""), ("half", "50%"), ("a third", "33.3333%"), ("one third", "33.3333%"),
        ("two thirds", "66.6667%"), ("a quarter", "25%"), ("half the nodes", "50%"), ("of the cluster", ""),
        ("any healthy", "healthy"), ("all healthy", "healthy"), ("every healthy", "healthy"),
    ]

    private static let events: Table = [
        ("leader dies", "leader crashed"), ("crashes", "crashed"), ("crash", "crashed"), ("dies", "crashed"),
        ("died", "crashed"), ("killed", "crashed"), ("fails", "crashed"), ("is down", "crashed"),
        ("is killed", "crashed"),
        ("restarts", "restarted"), ("reboots", "restarted"), ("starts", "started"), ("pauses", "paused"),
        ("resumes", "resumed"), ("leaves", "left"), ("is elected", "elected"), ("becomes leader", "elected"),
        ("declared dead", "dead"), ("leader change", "leader changes"), ("leader changed", "leader changes"),
        ("new leader", "leader elected"), ("a leader is elected", "leader elected"), ("election", "leader elected"),
        ("leader is elected", "leader elected"), ("leader is lost", "leader lost"), ("no violations", "all clear"),
        ("snapshot received", "snapshot installed"), ("snapshot applied", "snapshot installed"),
        ("snapshot created", "snapshot taken"), ("snapshot", "snapshot taken"), ("disk full", "disk"),
        ("heal everything", "heal"), ("kill", "crash"),
        ("reboot", "restart"),
    ]

    private static let conditions: Table = [
        ("all know $ is $", "$1 $2 everywhere"), ("everyone knows $ is $", "$1 $2 everywhere"),
        ("all nodes know $ is $", "$1 $2 everywhere"), ("$ is dead", "$1 dead everywhere"),
        ("$ is alive", "$1 alive everywhere"), ("$ is left", "$1 left everywhere"), ("$ is leader", "leader is $1"),
        ("$ leads", "leader is $1"), ("dead", "dead everywhere"), ("alive", "alive everywhere"),
        ("alive on all", "alive everywhere"), ("dead on all", "dead everywhere"), ("a leader", "one leader"),
        ("new leader", "one leader"), ("a new leader", "one leader"), ("single leader", "one leader"),
        ("exactly one leader", "one leader"), ("leader exists", "one leader"), ("leader elected", "one leader"),
        ("leader", "one leader"), ("there is a leader", "one leader"), ("there is", ""), ("no leaders", "no leader"),
        ("all caught up", "caught up"),
        ("everyone caught up", "caught up"), ("in sync", "caught up"), ("all converged", "converged"),
        ("everyone converged", "converged"), ("convergence", "converged"), ("all have", "all know"),
        ("everyone knows", "all know"), ("everyone has", "all know"), ("all nodes know", "all know"),
        ("all nodes have", "all know"), ("has", "knows"), ("nobody has", "nobody knows"),
        ("no node knows", "nobody knows"),
        ("nobody suspects", "nobody suspects anyone"), ("no suspicions", "nobody suspects anyone"),
        ("makes progress", "progress"), ("writes succeed", "progress"), ("^ eventually :", "at end :"),
        ("^ eventually", "at end :"), ("^ finally :", "at end :"), ("^ finally", "at end :"),
        ("^ at the end", "at end"),
        ("always nobody suspects $", "never $1 suspected"), ("^ one leader", "at end : one leader"),
        ("^ converged", "at end : converged"),
        ("^ caught up", "at end : caught up"), ("^ all know", "at end : all know"),
        ("within # $ :", "within $1 after $2 :"), ("within # of", "within $1 after"),
        ("^ after $ within # :", "within $2 after $1 :"), ("^ after $ : $ within #", "within $3 after $1 : $2"),
        ("^ $ within # after $", "within $2 after $3 : $1"), ("^ $ within #", "within $2 : $1"),
        ("all nodes agree", "converged"), ("all agree", "converged"), ("^ all nodes agree", "at end : converged"),
        ("^ $", "always $1"),
    ]

    /// Windows, views of some nodes, and answers to clients.
    private static let views: Table = [
        ("before #", "until $1"), ("between # and #", "from $1 until $2"), ("since", "after"),
        ("$ snapshot installed", "snapshot installed on $1"), ("$ installs a snapshot", "snapshot installed on $1"),
        ("$ installs snapshot", "snapshot installed on $1"), ("$ snapshot taken", "snapshot taken on $1"),
        ("$ takes a snapshot", "snapshot taken on $1"), ("installed at", "installed on"),
        ("installed by", "installed on"), ("taken by", "taken on"),
        ("on", "among"), ("by", "among"), ("at", "among"), ("in", "among"), ("according to", "among"),
        ("dead on", "dead everywhere among"), ("alive on", "alive everywhere among"),
        ("suspected on", "suspected everywhere among"), ("suspected by", "suspected everywhere among"),
        ("unknown on", "unknown everywhere among"), ("unknown to", "unknown everywhere among"),
        ("$ is unknown", "$1 unknown everywhere"), ("forgotten", "unknown"), (": $ unknown", ": $1 unknown everywhere"),
        ("declares", "considers"), ("sees", "considers"), ("thinks $ is", "considers $1"),
        ("$ suspects $", "$1 considers $2 suspected"),
        ("^ no node considers", "never any considers"), ("^ nobody considers", "never any considers"),
        ("^ no follower considers", "never followers consider"), ("^ no node of $ considers", "never $1 considers"),
        ("^ no $ considers", "never $1 considers"), ("^ always no $ considers", "never $1 considers"),
        ("^ no $ suspects $", "never $1 considers $2 suspected"),
        ("membership converged", "swim converged"), ("channel converged", "converged"),
        ("clients on", "clients of"), ("clients at", "clients of"), ("get responses", "get answers"),
        ("are answered", "get answers"), ("are served", "get answers"), ("$ answers", "clients of $1 get answers"),
        ("$ answers clients", "clients of $1 get answers"),
        ("workload # gets answers", "clients of workload $1 get answers"),
        ("^ clients $ answers", "at end : clients $1 answers"), ("^ eventually $", "always $1"),
        ("log length", "raft log length"), ("log size", "raft log length"),
    ]

    private static let comparisons: Table = [
        ("=", "=="), ("= <", "<="), ("= >", ">="), ("= =", "=="), ("at most", "<="), ("at least", ">="),
        ("less than", "<"), ("fewer than", "<"), ("more than", ">"), ("under", "<"), ("below", "<"), ("over", ">"),
        ("above", ">"), ("is", "=="), ("equals", "=="), ("no more than", "<="), ("max # $", "$2 <= $1"),
        ("no $", "$1 == 0"), ("median", "p50"), ("average", "mean"), ("avg", "mean"), ("maximum", "max"),
        ("minimum", "min"),
        ("p99 latency", "p99 commit latency"), ("p50 latency", "p50 commit latency"), ("leader elections", "elections"),
        ("election count", "elections"), ("messages sent", "messages"), ("traffic", "bytes"), ("each node", "node"),
    ]

    private static let settings: Table = [
        ("read", "get"), ("reads", "get"), ("write", "put"), ("writes", "put"), ("update", "put"), ("updates", "put"),
        ("gets", "get"), ("puts", "put"), ("remove", "delete"), ("deletes", "delete"), ("true", "on"), ("false", "off"),
        ("yes", "on"), ("no", "off"), ("enabled", "on"), ("disabled", "off"), ("kv #", "kv rate $1"),
        ("client", "clients"), ("key", "keys"),
        ("value size", "values"), ("value-size", "values"), ("workload raft", "workload kv"),
        ("workload register", "workload kv"),
        ("workload key-value", "workload kv"), ("# nodes", "nodes $1"), ("node", "nodes"), ("servers", "nodes"),
        ("replicas", "nodes"), ("size", "nodes"), ("named", "as"), ("called", "as"), ("protocol", "run"),
        ("protocols", "run"), ("heartbeat-interval", "heartbeat"), ("prevote", "pre-vote"),
        ("checkquorum", "check-quorum"),
        ("timeout", "election-timeout"), ("title", "scenario"), ("name", "scenario"), ("description", "about"),
        ("events", "timeline"), ("faults", "timeline"), ("expectations", "expect"), ("checks", "expect"),
        ("assert", "expect"), ("crash", "crashes"), ("partition", "partitions"), ("pause", "pauses"),
        ("kills", "crashes"),
    ]

    /// Phrases without an unambiguous rewrite, each with a hint on what to write instead.
    static let hints: [(pattern: Bytes, text: String)] = [
        ("flap", "a link flaps like this: every 1s from 5s until 15s  cut n1 <-> n2 for 500ms"),
        ("flapping", "a link flaps like this: every 1s from 5s until 15s  cut n1 <-> n2 for 500ms"),
        ("after add", groupEvent), ("after remove", groupEvent), ("after promote", groupEvent),
        ("after demote", groupEvent), ("after loss", linkEvent), ("after latency", linkEvent),
        ("after bandwidth", linkEvent), ("after slow disk", diskEvent),
        ("after stall disk", diskEvent), ("after bit-rot", diskEvent), ("after torn write", diskEvent),
        ("after transfer leadership", "write \"after transfer\""),
        ("after transfer leader", "write \"after transfer\""),
        ("snapshot sent", "sending is not an event: write \"snapshot installed\", which occurs when it has arrived"),
        ("slow disk on $", "give the time that each write and fsync takes: slow disk on leader to 50ms..100ms"),
        ("rolling restart", "write one line per node: at 5s restart n1, at 10s restart n2, and so on"),
        ("rtt", "latency is one-way: give half of the round-trip time"),
        ("±", "give the minimum and the maximum: latency 40ms..60ms"),
        ("−", "this is a Unicode minus sign: use an ASCII hyphen, as in -2s"),
        ("clock $ jitter", "give a positive bound: clock n1 jitter 200ms for 3s"),
        ("jitter", "give the shortest and the longest latency: latency 5ms..15ms"),
        ("^ wait", "each line has its own time: at 5s crash leader"),
        ("^ sleep", "each line has its own time: at 5s crash leader"),
        ("p95", "there are p50, p90 and p99"), ("p999", "there are p50, p90 and p99"),
        ("always one leader", alwaysChecker), ("always no leader", alwaysChecker), ("always nobody", alwaysChecker),
        ("^ nobody suspects", "write \"at end: nobody suspects n1\" or, for the whole run, \"never n1 suspected\""),
        ("never $ for #", "give the start and the end of the window: never leader lost from 5s until 9s"),
        (
            "^ eventually $",
            "write \"at end: CONDITION\", \"within 5s after heal: CONDITION\" or, for an event, \"sometimes EVENT\""
        ),
        ("memory", nodeMetrics), ("queue length", nodeMetrics),
        ("always all", alwaysChecker), ("always converged", alwaysChecker), ("always caught up", alwaysChecker),
        ("split brain", "\"always raft-election-safety\" detects two leaders in one term"),
        ("two leaders", "\"always raft-election-safety\" detects two leaders in one term"),
        ("suspected", "say who suspects it: n3 suspected everywhere, somewhere or nowhere"),
        ("^ after #", "an expectation follows an event, not a time: within 5s after heal: one leader"),
        ("always $ ,", "a line takes one checker: write \"always\" for each"),
        (
            "no data loss",
            "\"always linearizable\" and \"always raft-no-lost-write\" check acknowledged writes"
        ),
        ("it", "name the nodes, such as crashed, paused, previous leader or n1"),
        ("them", "name the nodes, such as crashed, paused, previous leader or n1"),
        ("clients ->", clientsAsk), ("-> clients", clientsAsk), ("clients <->", clientsAsk),
        ("<-> clients", clientsAsk),
        ("clients from", clientsAsk), ("from clients", clientsAsk),
    ]

    private static let nodeMetrics =
        "a node's state is measured by raft log length, raft uncommitted entries, gossip entries and swim rumors"
    private static let groupEvent = "write \"after change\", which comes after every change of the Raft group"
    private static let linkEvent = "write \"after degrade\", which comes after every change of links"
    private static let diskEvent = "write \"after disk\", which comes after every fault of a disk"
    private static let alwaysChecker =
        "\"always\" takes a checker such as raft-safety; a condition is: at end: one leader"
    private static let clientsAsk =
        "clients are not a target; use \"on\" in their workload to choose the nodes they contact: on followers"
}
