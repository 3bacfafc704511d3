package import MeshCryptography

extension SecureMessaging.Node: ServiceMachine {
    package static func cryptographyRequest(in output: Output) -> Cryptography.Request? {
        if case .cryptography(let request) = output { request } else { nil }
    }

    package static func command(answer: Cryptography.Answer) -> Command { .answer(answer) }

    package static func command(members: [KeyedNode]) -> Command? { .members(members) }

    package static func completedRequest(in output: Output) -> UInt64? {
        switch output {
        case .prepared(let request, _, _), .receipts(let request, _, _), .delivered(let request, _),
            .noted(let request), .failed(let request, _, _):
            request
        case .cryptography, .transmit: nil
        }
    }
}
