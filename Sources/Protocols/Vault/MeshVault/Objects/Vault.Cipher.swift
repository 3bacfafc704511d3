import MeshCore
import MeshCryptography

extension Vault {
    /// Why a job cannot go on.
    enum Interruption: Error {
        /// An answer or a reply is outstanding.
        case waiting
        case failed(Failure.Reason)
    }

    /// The cryptographic requests of one job, with the answers that have arrived.
    ///
    /// A job repeats its current phase after every answer. A request that was made before returns its answer, so the
    /// code reads as if cryptography were synchronous.
    struct Cipher {
        private struct Entry {
            let serial: UInt64
            let operation: Cryptography.Operation
            /// Identifies the request instead of its operation, which may be large or occur twice.
            let slot: Int?
            var result: Result<Bytes, Cryptography.Failure>?
        }

        /// The key of this node.
        let identity: PeerKey
        private var entries: [Entry] = []
        private var nextSerial: UInt64 = 0
        /// The requests that are yet to be emitted, numbered within the job.
        var unsent: [Cryptography.Request] = []

        init(identity: PeerKey) { self.identity = identity }

        /// Requests an operation unless that was done before, and returns its result if it has arrived.
        @discardableResult
        mutating func request(
            _ operation: Cryptography.Operation, slot: Int? = nil
        ) -> Result<Bytes, Cryptography.Failure>? {
            if let index = entries.firstIndex(where: { $0.slot == slot && (slot != nil || $0.operation == operation) })
            {
                return entries[index].result
            }
            entries.append(Entry(serial: nextSerial, operation: operation, slot: slot))
            unsent.append(Cryptography.Request(id: nextSerial, operation))
            nextSerial += 1
            return nil
        }

        /// Returns the result of an operation, or interrupts the job.
        mutating func perform(_ operation: Cryptography.Operation, slot: Int? = nil) throws(Interruption) -> Bytes {
            switch request(operation, slot: slot) {
            case nil: throw .waiting
            case .success(let bytes): return bytes
            case .failure(let failure):
                #if MUTANTS
                if Mutant.vaultFallsBackToPlaintext.isEnabled, case .encrypt(let bytes, _, _) = operation {
                    return bytes
                }
                #endif
                throw .failed(failure == .rejected ? .corrupt : .cryptographyFailed)
            }
        }

        mutating func receive(_ result: Result<Bytes, Cryptography.Failure>, serial: UInt64) {
            if let index = entries.firstIndex(where: { $0.serial == serial }) { entries[index].result = result }
        }

        /// Forgets all requests, so that keys are generated anew and late answers are ignored.
        mutating func reset() { entries = [] }

        /// Returns whether a record is authentic.
        ///
        /// - Parameter known: An authentic record of the object, whose parts need no second verification.
        mutating func verify(_ record: Record, known: Record?) throws(Interruption) -> Bool {
            guard record.isConsistent else { return false }
            var operations: [Cryptography.Operation] = []
            for policy in [record.policy, record.value.policy]
            where policy != known?.policy && policy != known?.value.policy {
                #if MUTANTS
                if Mutant.vaultPolicyNotVerified.isEnabled { continue }
                #endif
                operations.append(
                    .verify(
                        policy.signedBytes, context: Policy.context, signature: policy.signature, signer: policy.owner))
            }
            let value = record.value
            if value != known?.value {
                operations.append(
                    .verify(value.signedBytes, context: Value.context, signature: value.signature, signer: value.writer)
                )
            }
            var isWaiting = false
            for operation in operations {
                switch request(operation) {
                case nil: isWaiting = true
                case .success: break
                case .failure(.unavailable):
                    // This says nothing about the record, so a retransmission is verified again.
                    entries.removeAll { $0.operation == operation }
                    throw .failed(.cryptographyFailed)
                case .failure: return false
                }
            }
            if isWaiting { throw .waiting }
            return true
        }
    }
}
