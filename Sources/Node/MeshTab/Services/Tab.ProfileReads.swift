import MeshCore
import MeshCryptography
import MeshRoom
import MeshServices
import MeshVault

extension Tab {
    /// Reads of vault objects with the key of another tab of the profile, which the host can use too.
    ///
    /// The tab's own vault fetches the encrypted object, and a vault without peers opens it. Nothing is signed or sent
    /// in the other tab's name, so that one may be open meanwhile.
    struct ProfileReads: Sendable {
        /// By call: the vault that opens the object.
        private var openers: SortedMap<Int64, HostedService<Vault.Node>> = SortedMap()
        /// By the number that the host answers: the call, and the number that its vault has used.
        private var questions: SortedMap<UInt64, (call: Int64, id: UInt64)> = SortedMap()
        private var lastQuestion: UInt64 = 0

        /// Begins a call, whose object the tab's own vault must then export.
        mutating func begin(_ call: Int64, as key: PeerKey) {
            openers[call] = HostedService(Vault.Node(identity: KeyedNode(Room.id(of: key), key: key), nonce: 0))
        }

        /// Takes the outcome of any call in the tab's own vault, and returns the final one if there is one yet.
        mutating func finish(_ call: Int64, _ outcome: Vault.Outcome, _ context: inout ServiceContext) -> Vault.Outcome?
        {
            guard let key = openers[call]?.node.identity.key else { return outcome }
            var (outcome, request) = (outcome, Vault.Request(.open))
            if case .success(let success) = outcome.result {
                request.exported = success.object
                // The value may still be encrypted for a key that the latest policy has revoked.
                if success.object?.record.policy.role(of: key) != nil {
                    return step(call, .command(.application(.request(0, request))), &context)
                }
                outcome.result = .failure(Vault.Failure(.notReader))
            }
            openers[call] = nil
            return outcome
        }

        /// Returns the call that an answer of the host has ended, if any.
        mutating func take(
            _ answer: Cryptography.Answer, _ context: inout ServiceContext
        ) -> (call: Int64, outcome: Vault.Outcome)? {
            guard let (call, id) = questions.removeValue(forKey: answer.id) else { return nil }
            let outcome = step(call, .command(.answer(Cryptography.Answer(id: id, answer.result))), &context)
            return outcome.map { (call, $0) }
        }

        private mutating func step(
            _ call: Int64, _ input: Input<HostedService<Vault.Node>>, _ context: inout ServiceContext
        ) -> Vault.Outcome? {
            guard var opener = openers.removeValue(forKey: call) else { return nil }
            for case .output(let output) in Tab.effects(of: &opener, input, at: context.now) {
                if case .application(.completed(_, let outcome), _) = output { return outcome }
                guard case .cryptography(let request) = output else { continue }
                lastQuestion += 1
                questions[lastQuestion] = (call, request.id)
                context.effects.append(.askAs(opener.node.identity.key, id: lastQuestion, request.operation))
            }
            openers[call] = opener
            return nil
        }
    }
}
