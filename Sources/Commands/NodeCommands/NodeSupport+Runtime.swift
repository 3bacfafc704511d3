import MeshRuntime
package import SimulationCommands

extension NodeSupport {
    /// Real nodes, on Linux with OpenSSL.
    package static let runtime: NodeSupport = NodeSupport(
        definition: { $0.definition },
        replay: { try RealReplay.run($0, $1) },
        runChild: { try await ChildNode.run(in: $0) },
        buildFingerprint: { CurrentProcess.buildFingerprint })
}

extension NodeCommand {
    fileprivate var definition: Subcommand {
        switch self {
        case .wal: WalSubcommand.definition
        case .hub: HubSubcommand.definition
        case .maelstrom: MaelstromSubcommand.definition
        case .`init`: InitSubcommand.definition
        case .node: NodeSubcommand.definition
        case .status: StatusSubcommand.definition
        case .propose: ProposeSubcommand.definition
        case .set: SetSubcommand.definition
        case .get: GetSubcommand.definition
        case .watch: WatchSubcommand.definition
        case .token: TokenSubcommand.definition
        case .join: JoinSubcommand.definition
        case .keys: KeysSubcommand.definition
        case .leave: LeaveSubcommand.definition
        case .remove: RemoveSubcommand.definition
        case .voters: VotersSubcommand.definition
        case .recover: RecoverSubcommand.definition
        case .backup: BackupSubcommand.definition
        case .restore: RestoreSubcommand.definition
        case .sync: SyncSubcommand.definition
        case .peers: PeersSubcommand.definition
        case .invite: InviteSubcommand.definition
        case .signal: SignalSubcommand.definition
        case .doctor: DoctorSubcommand.definition
        case .pause: PauseSubcommand.pause
        case .resume: PauseSubcommand.resume
        case .send: SendSubcommand.definition
        case .dm: SendSubcommand.direct
        case .interactive: InteractiveSubcommand.definition
        case .events: EventsSubcommand.definition
        case .entries: EntriesSubcommand.definition
        case .channel: ChannelSubcommand.definition
        case .attach: AttachSubcommand.definition
        case .dht: DHTSubcommand.definition
        case .vault: VaultSubcommand.definition
        }
    }
}
