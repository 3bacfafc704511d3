extension Swim {
    /// The timers of a node.
    public enum Timer: UInt8, Traceable, Tagged {
        /// Ends one probe and starts the next.
        case period
        /// The direct ping has timed out.
        case probeTimeout
        /// Starts the next gossip round.
        case gossip
        /// The earliest deadline of a suspicion is reached.
        case suspicion
        /// A member that is claimed to be back has not answered its ping.
        case challenge

        public var description: String {
            switch self {
            case .period: "period"
            case .probeTimeout: "probe-timeout"
            case .gossip: "gossip"
            case .suspicion: "suspicion"
            case .challenge: "challenge"
            }
        }
    }
}
