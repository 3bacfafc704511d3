/// The level and the name of a socket option or of a control message, as `level << 16 | name`.
enum SocketOption {
    static let reuseAddress: Int = 0x1_0002, type: Int = 0x1_0003, error: Int = 0x1_0004, sendBuffer: Int = 0x1_0007
    static let receiveBuffer: Int = 0x1_0008, keepAlive: Int = 0x1_0009, linger: Int = 0x1_000d
    static let reusePort: Int = 0x1_000f, peerCredentials: Int = 0x1_0011, receiveMinimum: Int = 0x1_0012
    static let receiveTimeout: Int = 0x1_0014, sendTimeout: Int = 0x1_0015, isListening: Int = 0x1_001e
    static let protocolNumber: Int = 0x1_0026, domain: Int = 0x1_0027
    static let service: Int = 1, timeToLive: Int = 2, ipOptions: Int = 4, packetInformation: Int = 8
    static let receivesTimeToLive: Int = 12, receivesService: Int = 13, packetSize: Int = 14, bindsFreely: Int = 15
    static let unicastHops: Int = 0x29_0010, packetSize6: Int = 0x29_0018, isOnlyIPv6: Int = 0x29_001a
    static let receivesPacketInformation6: Int = 0x29_0031, packetInformation6: Int = 0x29_0032
    static let receivesHopLimit: Int = 0x29_0033, hopLimit: Int = 0x29_0034
    static let receivesTrafficClass: Int = 0x29_0042, trafficClass: Int = 0x29_0043
    static let segmentSize: Int = 0x6_0002, keepIdle: Int = 0x6_0004, keepInterval: Int = 0x6_0005
    static let keepCount: Int = 0x6_0006, information: Int = 0x6_000b, userTimeout: Int = 0x6_0012
    static let datagramSize: Int = 0x11_0067

    static let ipv6Level: Int = 0x29

    /// The options that are simulated.
    private static let simulated: [Int: String] = [
        reuseAddress: "SO_REUSEADDR", type: "SO_TYPE", error: "SO_ERROR", sendBuffer: "SO_SNDBUF",
        receiveBuffer: "SO_RCVBUF", keepAlive: "SO_KEEPALIVE", linger: "SO_LINGER", reusePort: "SO_REUSEPORT",
        peerCredentials: "SO_PEERCRED", receiveMinimum: "SO_RCVLOWAT", receiveTimeout: "SO_RCVTIMEO",
        sendTimeout: "SO_SNDTIMEO", isListening: "SO_ACCEPTCONN", protocolNumber: "SO_PROTOCOL", domain: "SO_DOMAIN",
        service: "IP_TOS", timeToLive: "IP_TTL", ipOptions: "IP_OPTIONS", packetInformation: "IP_PKTINFO",
        receivesTimeToLive: "IP_RECVTTL", receivesService: "IP_RECVTOS", packetSize: "IP_MTU",
        bindsFreely: "IP_FREEBIND", unicastHops: "IPV6_UNICAST_HOPS", packetSize6: "IPV6_MTU",
        isOnlyIPv6: "IPV6_V6ONLY", receivesPacketInformation6: "IPV6_RECVPKTINFO",
        receivesHopLimit: "IPV6_RECVHOPLIMIT", receivesTrafficClass: "IPV6_RECVTCLASS", trafficClass: "IPV6_TCLASS",
        segmentSize: "TCP_MAXSEG", keepIdle: "TCP_KEEPIDLE", keepInterval: "TCP_KEEPINTVL", keepCount: "TCP_KEEPCNT",
        information: "TCP_INFO", userTimeout: "TCP_USER_TIMEOUT", datagramSize: "UDP_SEGMENT",
    ]

    /// The hints and the settings of what is missing anyway; a correct program works whatever Linux does with them.
    private static let ignored: [Int: String] = [
        0x1_0001: "SO_DEBUG", 0x1_0005: "SO_DONTROUTE", 0x1_0006: "SO_BROADCAST", 0x1_000a: "SO_OOBINLINE",
        0x1_000c: "SO_PRIORITY", 0x1_0013: "SO_SNDLOWAT", 0x1_0020: "SO_SNDBUFFORCE", 0x1_0021: "SO_RCVBUFFORCE",
        0x1_0024: "SO_MARK", 0x1_002e: "SO_BUSY_POLL", 0x1_0031: "SO_INCOMING_CPU", 0x1_0038: "SO_INCOMING_NAPI_ID",
        10: "IP_MTU_DISCOVER", 11: "IP_RECVERR", 24: "IP_BIND_ADDRESS_NO_PORT", 32: "IP_MULTICAST_IF",
        33: "IP_MULTICAST_TTL", 34: "IP_MULTICAST_LOOP", 49: "IP_MULTICAST_ALL", 0x29_0011: "IPV6_MULTICAST_IF",
        0x29_0012: "IPV6_MULTICAST_HOPS", 0x29_0013: "IPV6_MULTICAST_LOOP", 0x29_0017: "IPV6_MTU_DISCOVER",
        0x29_0019: "IPV6_RECVERR", 0x29_001d: "IPV6_MULTICAST_ALL", 0x29_0021: "IPV6_FLOWINFO_SEND",
        0x29_003e: "IPV6_DONTFRAG", 0x6_0001: "TCP_NODELAY", 0x6_0003: "TCP_CORK", 0x6_0009: "TCP_DEFER_ACCEPT",
        0x6_000c: "TCP_QUICKACK", 0x6_000d: "TCP_CONGESTION", 0x6_0017: "TCP_FASTOPEN",
        0x6_0019: "TCP_NOTSENT_LOWAT", 0x6_001e: "TCP_FASTOPEN_CONNECT", 0x11_0068: "UDP_GRO",
    ]

    /// Some that programs use, and that are reported.
    private static let missing: [Int: String] = [
        0x1_0019: "SO_BINDTODEVICE", 0x1_001a: "SO_ATTACH_FILTER", 0x1_001d: "SO_TIMESTAMP",
        0x1_0023: "SO_TIMESTAMPNS", 0x1_0025: "SO_TIMESTAMPING", 0x1_003c: "SO_ZEROCOPY", 19: "IP_TRANSPARENT",
        0x1_003f: "SO_TIMESTAMP_NEW", 0x1_0040: "SO_TIMESTAMPNS_NEW", 0x1_0041: "SO_TIMESTAMPING_NEW",
        35: "IP_ADD_MEMBERSHIP", 42: "MCAST_JOIN_GROUP", 0x29_0014: "IPV6_JOIN_GROUP", 0x6_0007: "TCP_SYNCNT",
        0x6_001f: "TCP_ULP", 0x11_0001: "UDP_CORK",
    ]

    /// The values that Linux accepts.
    static let ranges: [Int: ClosedRange<Int>] = [
        timeToLive: -1...255, unicastHops: -1...255, trafficClass: -1...255, keepIdle: 1...32_767,
        keepInterval: 1...32_767, keepCount: 1...127, userTimeout: 0...Int(Int32.max),
    ]

    /// Those that read back as 0 or 1, and those that cannot be set.
    static let switches: Set<Int> = [
        reuseAddress, reusePort, keepAlive, isOnlyIPv6, bindsFreely, 0x1_0006, 0x6_0001, 0x6_0003,
    ]
    static let readOnly: Set<Int> = [type, error, isListening, protocolNumber, domain, peerCredentials, information]

    static func isKnown(_ option: Int) -> Bool { simulated[option] ?? ignored[option] != nil }

    static func name(of option: Int) -> String {
        simulated[option] ?? ignored[option] ?? missing[option] ?? "\(option & 0xffff) of level \(option >> 16)"
    }
}

extension TracedThread {
    /// The option that a `setsockopt` or `getsockopt` names.
    var socketOption: Int { self[.level].int32 << 16 | self[.option] & 0xffff }
}
