package import MeshCore

extension DHT {
    /// The parameters of a node.
    ///
    /// `replicas` must be the same on all nodes.
    package struct Settings: CustomSettings, Sendable {
        /// The default number of copies, and the size of the closest set; 8, as in BitTorrent's BEP 5.
        package var replicas: Int = 8
        /// The number of disjoint paths of an iterative lookup; 3.
        package var paths: Int = 3
        /// The requests in flight on each path, Kademlia's α; 3.
        package var parallelism: Int = 3
        /// How long a node may take to answer before an operation continues without it; 1 s.
        package var requestTimeout: Interval = .seconds(1)
        /// How often each record is republished; 10 min.
        ///
        /// A change in who is reachable shortens it to a tenth.
        package var republishInterval: Interval = .seconds(600)
        /// How often the routing table is refreshed; 10 min.
        package var refreshInterval: Interval = .seconds(600)
        /// How often a watch renews its subscription and reads its key; 5 s.
        package var renewalInterval: Interval = .seconds(5)
        /// How long the tombstone of an expired value is kept, which must exceed the clock skew; 1 day.
        package var retention: Interval = .seconds(86_400)
        /// The most bytes that a node holds for one origin; 256 MiB.
        package var quota: Int = 256 << 20
        /// The number of full quotas of former members that a node holds; 16, which is 4 GiB of memory by default.
        package var formerWriterLimit: Int = 16
        /// Whether a write takes its sequence number from the clock while a voter is silent; on.
        package var usesClock: Bool = true
        /// Whether the host finds missing copies and has them repaired, as that of a real node does; off.
        ///
        /// Records that are in place are then republished only after a change, or while a member is silent.
        package var isAudited: Bool = false

        package init() {}

        package mutating func list(into list: inout SettingList) {
            list.add("replicas", &replicas)
            list.add("paths", &paths)
            list.add("parallelism", &parallelism)
            list.add("request-timeout", &requestTimeout)
            list.add("republish", &republishInterval)
            list.add("refresh", &refreshInterval)
            list.add("renewal", &renewalInterval)
            list.add("retention", &retention)
            list.add("quota", &quota)
            if replicas < 1 || replicas > DHT.replicaLimit { list.reject("replicas must be 1 to \(DHT.replicaLimit)") }
            if paths < 1 || paths > 8 { list.reject("paths must be 1 to 8") }
            if parallelism < 1 { list.reject("parallelism must be at least 1") }
            if quota < 0 { list.reject("the quota must be 0 or more bytes") }
            if min(requestTimeout, republishInterval, refreshInterval, renewalInterval) < .milliseconds(200) {
                list.reject("request-timeout, republish, refresh and renewal must be at least 200ms")
            }
        }
    }
}
