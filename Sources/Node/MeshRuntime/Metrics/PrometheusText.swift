import MeshCore

/// A node's metrics in the Prometheus text format.
///
/// Source: Prometheus, exposition format 0.0.4.
package struct PrometheusText {
    package static let contentType = "text/plain; version=0.0.4"

    package private(set) var text = ""

    package init(
        _ inspection: NodeInspection, lostEvents: UInt64, channels: ChannelHost.Usage,
        messages: SecureMessageCounts, build: String, diskBytes: Int? = nil, disk: DiskSpace? = nil
    ) {
        let (node, counters) = (inspection.node, inspection.counters)
        text += "# HELP mesh_build_info The build of the program.\n# TYPE mesh_build_info gauge\n"
        text += "mesh_build_info{build=\"\(build)\"} 1\n"
        counter("mesh_loop_turns", "Iterations of the event loop of the node.", counters.iterations)
        counter("mesh_messages_received", "Messages received from peers.", counters.received)
        counter("mesh_messages_sent", "Messages sent to peers.", counters.sent)
        for metric in messages.metrics { counter(metric.name, metric.help, metric.value) }
        counter("mesh_operations", "Operations of the application and clients.", counters.operations)
        counter("mesh_operation_repeats", "Commands that were resent to a leader.", counters.retries)
        counter("mesh_events_lost", "Events that slow readers missed.", lostEvents)
        gauge("mesh_timers", "Pending timers of the protocols.", UInt64(UInt(inspection.timerCount)))
        gauge("mesh_links", "Peers with a link.", UInt64(UInt(inspection.linked.count)))
        addHealth(inspection)
        if let diskBytes { gauge("mesh_disk_bytes", "Disk space of the log and the channels.", UInt64(diskBytes)) }
        if let disk {
            gauge("mesh_disk_free_bytes", "Free space on the disk of the log.", UInt64(disk.free))
            gauge("mesh_disk_reserve_bytes", "Free space below which new data is refused.", UInt64(disk.reserve))
        }
        add(inspection.transport)
        add(inspection.metrics.readings)
        if let bytes = CurrentProcess.residentBytes { gauge("mesh_memory_bytes", "Resident memory in bytes.", bytes) }
        if let swim = node.swim {
            let members = inspection.members
            let aliveCount = members.count { $0.status == .alive }
            gauge("mesh_members", "Members, alive or not, including this node.", UInt64(members.count))
            gauge("mesh_members_alive", "Live members, including this node.", UInt64(aliveCount))
            gauge(
                "mesh_local_health", "0 if the node responds in time; its timeouts grow with this value.",
                UInt64(UInt(swim.localHealth)))
        }
        if let raft = node.raft?.status {
            gauge("mesh_raft_is_leader", "1 on the leader.", raft.role == .leader ? 1 : 0)
            gauge("mesh_raft_has_leader", "1 if the node knows a leader.", raft.leader == nil ? 0 : 1)
            gauge("mesh_raft_term", "The current term.", raft.term.rawValue)
            counter("mesh_raft_committed_index", "Index of the last committed entry.", raft.commitIndex.rawValue)
            counter("mesh_raft_applied_index", "Index of the last applied entry.", raft.appliedIndex.rawValue)
            gauge(
                "mesh_raft_uncommitted_bytes", "Bytes of uncommitted commands.",
                UInt64(UInt(raft.uncommittedBytes)))
        }
        if let bft = inspection.bft {
            gauge("mesh_bft_has_quorum", "1 if linked with a quorum of voters.", inspection.hasBFTQuorum ? 1 : 0)
            gauge("mesh_bft_epoch", "The number of changes of voters.", bft.epoch)
            gauge("mesh_bft_view", "The current view of that epoch.", bft.view)
            counter("mesh_bft_applied_index", "Index of the last applied entry.", bft.appliedIndex.rawValue)
        }
        if let count = inspection.storeKeyCount {
            gauge("mesh_store_keys", "Keys of the replicated store.", UInt64(UInt(count)))
        }
        if let gossip = node.gossip {
            gauge("mesh_state_keys", "Keys of the gossip state.", UInt64(UInt(ChunkedGossipValue.keyCount(gossip))))
        }
        gauge("mesh_channels", "Channels of this node.", UInt64(UInt(channels.channelCount)))
        gauge("mesh_channel_entries", "Entries in the logs of its channels.", UInt64(UInt(channels.entryCount)))
        gauge("mesh_channel_bytes", "Bytes that its channels keep.", UInt64(UInt(channels.byteCount)))
    }

    private mutating func addHealth(_ inspection: NodeInspection) {
        gauge("mesh_healthy", "1 if /health reports the node as ready.", inspection.isHealthy ? 1 : 0)
        gauge("mesh_paused", "1 while the node is paused.", inspection.isPaused ? 1 : 0)
        // A kind that was raised once keeps its series, so that an alert sees it return to 0.
        let counts = inspection.problemCounts.sorted { $0.key.name < $1.key.name }
        header("mesh_problems", "gauge", "Current problems, by kind and severity.")
        for (kind, _) in counts {
            for severity in [Mesh.Problem.Severity.warning, .error] {
                let count = inspection.problems.count { $0.kind == kind && $0.severity == severity }
                text += "mesh_problems{kind=\"\(Self.label(kind))\",severity=\"\(severity)\"} \(count)\n"
            }
        }
        header("mesh_errors_total", "counter", "Problems that were raised and errors that were reported, by kind.")
        for (kind, count) in counts { text += "mesh_errors_total{kind=\"\(Self.label(kind))\"} \(count)\n" }
        header("mesh_peer_latency_seconds", "gauge", "The last round-trip time of each link.")
        for (peer, connection) in inspection.overview.connections.sorted(by: { $0.key < $1.key }) {
            guard let latency = connection.latency else { continue }
            text += "mesh_peer_latency_seconds{peer=\"\(peer)\"} \(Double(latency.nanoseconds) / 1e9)\n"
        }
    }

    /// A kind as a label's value; an application may have chosen any name.
    private static func label(_ kind: Mesh.Problem.Kind) -> String {
        String(kind.name.map { $0.isLetter || $0.isNumber ? $0 : "-" })
    }

    private mutating func add(_ transport: TransportCounters) {
        counter("mesh_bytes_received", "Bytes read from links.", transport.bytesReceived)
        counter("mesh_bytes_sent", "Bytes written to links.", transport.bytesSent)
        counter("mesh_datagrams_received", "Datagrams received, including invalid ones.", transport.datagramsReceived)
        counter("mesh_datagrams_sent", "Datagrams sent.", transport.datagramsSent)
        counter("mesh_handshakes", "TLS handshakes, in both directions.", transport.handshakes)
        counter(
            "mesh_link_rests", "Pauses in reading a link whose peer sends too fast.",
            transport.throttles)
        let losses = [
            ("no link", transport.lostWithoutLink), ("full queue", transport.lostToFullQueue),
            ("too long", transport.lostTooLong),
        ]
        counters("mesh_messages_lost", "Messages dropped before sending, by reason.", losses)
        counters(
            "mesh_refusals", "Refused connections and datagrams, by reason.",
            Refusal.allCases.map { ($0.description, transport[$0]) })
    }

    private mutating func add(_ readings: NodeMetrics.Readings) {
        header("mesh_operation_seconds", "histogram", "Latency of operations, including failed ones.")
        for kind in NodeMetrics.Kind.allCases {
            add("mesh_operation_seconds", "operation=\"\(kind)\",", readings.operations[kind.rawValue])
        }
        header("mesh_disk_wait_seconds", "histogram", "Time that the node waited until its log was durable.")
        add("mesh_disk_wait_seconds", "", readings.syncs)
        counters(
            "mesh_operation_failures", "Failed operations, by reason.",
            readings.failures.sorted { $0.key < $1.key }.map { ($0.key, $0.value) })
    }

    private mutating func add(_ name: String, _ label: String, _ histogram: NodeMetrics.Histogram) {
        var total: UInt64 = 0
        for (index, count) in histogram.counts.enumerated() {
            total += count
            let limits = NodeMetrics.Histogram.limits
            let limit = index < limits.count ? "\(Double(limits[index]) / 1_000)" : "+Inf"
            text += "\(name)_bucket{\(label)le=\"\(limit)\"} \(total)\n"
        }
        let labels = label.isEmpty ? "" : "{\(label.dropLast())}"
        text += "\(name)_sum\(labels) \(Double(histogram.sum.nanoseconds) / 1e9)\n\(name)_count\(labels) \(total)\n"
    }

    private mutating func header(_ name: String, _ kind: String, _ help: String) {
        text += "# HELP \(name) \(help)\n# TYPE \(name) \(kind)\n"
    }

    private mutating func counters(_ name: String, _ help: String, _ values: [(reason: String, count: UInt64)]) {
        text += "# HELP \(name)_total \(help)\n# TYPE \(name)_total counter\n"
        for value in values { text += "\(name)_total{reason=\"\(value.reason)\"} \(value.count)\n" }
    }

    private mutating func counter(_ name: String, _ help: String, _ value: UInt64) {
        line("\(name)_total", "counter", help, value)
    }

    private mutating func gauge(_ name: String, _ help: String, _ value: UInt64) { line(name, "gauge", help, value) }

    private mutating func line(_ name: String, _ kind: String, _ help: String, _ value: UInt64) {
        text += "# HELP \(name) \(help)\n# TYPE \(name) \(kind)\n\(name) \(value)\n"
    }
}
