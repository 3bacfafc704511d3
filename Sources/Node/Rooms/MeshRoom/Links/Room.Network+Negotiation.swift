import MeshCore

/// Later offers on a link, which add and remove media.
///
/// The sides take turns, which the larger id grants. Offers therefore never cross, and no side has to roll one back.
extension Room.Network {
    private enum Step: UInt8 { case request, grant, offer, answer }

    /// Starts the next exchange, unless one is in progress.
    mutating func negotiate(on number: UInt32) {
        guard let connection = connections[number], connection.phase == .linked, connection.turn == .nobody,
            members[connection.peer]?.profile.features.contains(.media) == true
        else { return }
        if connection.peerNeedsOffer {
            connections[number]?.peerNeedsOffer = false
            pass(.grant, Bytes(), turn: .peer, on: number)
        } else if connection.needsOffer {
            if id > connection.peer { offer(on: number) } else { pass(.request, Bytes(), turn: .requested, on: number) }
        }
    }

    private mutating func offer(on number: UInt32) {
        connections[number]?.needsOffer = false
        connections[number]?.turn = .own
        outputs.append(.connection(number, .offer))
    }

    private mutating func pass(_ step: Step, _ text: Bytes, turn: Room.Connection.Turn, on number: UInt32) {
        connections[number]?.turn = turn
        transmit(Room.Frame(.negotiation, Bytes([step.rawValue] + text.slice)), on: number)
    }

    mutating func sendDescription(_ text: Bytes, on number: UInt32) {
        guard connections[number]?.turn != .own else { return pass(.offer, text, turn: .own, on: number) }
        // A request that crossed the peer's offer still stands there.
        let turn: Room.Connection.Turn = connections[number]?.turn == .requested ? .requested : .nobody
        pass(.answer, text, turn: turn, on: number)
        negotiate(on: number)
    }

    mutating func handleNegotiation(_ body: Bytes, on number: UInt32) {
        guard profile.features.contains(.media), !body.isEmpty, let step = Step(rawValue: body[0]),
            let turn = connections[number]?.turn
        else { return }
        let text = body.part(1..<body.count)
        switch step {
        case .request: connections[number]?.peerNeedsOffer = true
        case .grant: if turn == .requested { offer(on: number) }
        case .offer:
            guard turn != .own else { return }
            if turn == .nobody { connections[number]?.turn = .peer }
            outputs.append(.connection(number, .answer(offer: text)))
        case .answer:
            guard turn == .own else { return }
            connections[number]?.turn = .nobody
            outputs.append(.connection(number, .accept(answer: text)))
        }
        negotiate(on: number)
    }
}
