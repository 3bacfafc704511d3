#if MUTANTS
/// The mutants of the heartbeat failure detector.
extension Mutant {
    static var heartbeatMutants: [Mutant] { [.presentLifeRefused, .lateHeartbeatTrusted] }

    /// A late heartbeat of an evicted incarnation is mistaken for a restart, and the current incarnation for the
    /// earlier one.
    public static var presentLifeRefused: Mutant { Mutant(79) }
    /// A heartbeat revives a dead peer, however long it was held back.
    public static var lateHeartbeatTrusted: Mutant { Mutant(136) }
}
#endif
