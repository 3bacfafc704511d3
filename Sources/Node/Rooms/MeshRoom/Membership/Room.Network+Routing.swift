import MeshCore
import MeshCryptography
import MeshSignalling

extension Room {
    /// A frame between two peers without a link; its origin signs it, so those in between can only read or drop it.
    struct RoutedFrame: Sendable {
        static var context: Bytes { "room frame" }
        static var byteLimit: Int { Frame.byteLimit + 128 }

        let origin: NodeID
        let target: NodeID
        /// Increases with each routed frame of the origin's incarnation, so that none can be replayed.
        let number: UInt64
        let frame: Frame
        var signature: Bytes = Bytes()
        var hopsLeft: UInt8 = 16

        func signedText(from originIncarnation: UInt64, to targetIncarnation: UInt64) -> Bytes {
            var writer = WireWriter()
            writer.fields(origin, originIncarnation, target, targetIncarnation)
            writer.fields(number, frame.kind, frame.body)
            return Bytes(writer.take())
        }
    }
}

extension Room.RoutedFrame: FieldListable, WireCodable {
    func list<Sink: FieldSink>(into sink: inout Sink) {
        sink.fields(origin, target, number)
        sink.fields(frame.kind, frame.body, signature, hopsLeft)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            origin: try reader.node(), target: try reader.node(), number: try reader.number(),
            frame: Room.Frame(try Room.Frame.Kind(from: &reader), try reader.sharedBytes(limit: Room.Frame.byteLimit)),
            signature: try reader.bytes(limit: Cryptography.signatureByteCount), hopsLeft: try reader.byte())
    }
}

/// Finds the peers that links lead to, and carries frames along the shortest chain.
extension Room.Network {
    /// Searches the links breadth first; one between two other peers counts only if both have announced it.
    mutating func updateRoutes() {
        var (hops, queue, index) = (SortedMap<NodeID, NodeID>(), links.keys, 0)
        for peer in queue { hops[peer] = peer }
        while index < queue.count {
            let peer = queue[index]
            index += 1
            for neighbour in members[peer]?.current?.neighbours ?? [] where !hops.contains(neighbour.id) {
                guard let member = members[neighbour.id], !member.hasLeft, member.current?.lists(peer) == true else {
                    continue
                }
                hops[neighbour.id] = hops[peer]
                queue.append(neighbour.id)
            }
        }
        for peer in members.keys where members[peer]?.nextHop != hops[peer] {
            if members[peer]?.nextHop == nil { outputs.append(.joined(peer)) }
            if hops[peer] == nil { outputs.append(.left(peer, members[peer]?.failure ?? Room.Failure(.noRoute))) }
            members[peer]?.nextHop = hops[peer]
            members[peer]?.seenTick = tick
            hasChanged = true
        }
        (hasMinorChange, hasNewRoutes, changeTick) = (true, true, tick)
    }

    mutating func send(_ frame: Room.Frame, to peer: NodeID) {
        guard frame.body.count <= Room.Frame.byteLimit else { return droppedFrames += 1 }
        if let number = links[peer] { return transmit(frame, on: number) }
        guard !frame.needsLink else { return }
        guard let member = members[peer], member.nextHop != nil, !jobs.isFull else { return droppedFrames += 1 }
        lastRouted += 1
        let routed = Room.RoutedFrame(origin: id, target: peer, number: lastRouted, frame: frame)
        let text = routed.signedText(from: profile.incarnation, to: member.profile.incarnation)
        enqueue(.forward(routed), [.sign(text, context: Room.RoutedFrame.context)])
    }

    mutating func forward(_ routed: Room.RoutedFrame) {
        guard let hop = members[routed.target]?.nextHop, let number = links[hop] else { return droppedFrames += 1 }
        transmit(Room.Frame(.routed, Room.encode(routed)), on: number)
    }

    mutating func handleRouted(_ body: Bytes) {
        guard var routed = Room.decode(Room.RoutedFrame.self, from: body), routed.hopsLeft > 0 else {
            return droppedFrames += 1
        }
        routed.hopsLeft -= 1
        guard routed.target == id else { return forward(routed) }
        guard let origin = members[routed.origin]?.profile, !jobs.isFull else { return droppedFrames += 1 }
        let proof = Cryptography.Operation.verify(
            routed.signedText(from: origin.incarnation, to: profile.incarnation), context: Room.RoutedFrame.context,
            signature: routed.signature, signer: origin.pass.holder)
        enqueue(.deliver(routed, incarnation: origin.incarnation), [proof])
    }

    mutating func deliver(_ routed: Room.RoutedFrame, incarnation: UInt64) {
        guard let origin = members[routed.origin], origin.profile.incarnation == incarnation,
            origin.lastRouted < routed.number
        else { return droppedFrames += 1 }
        members[routed.origin]?.lastRouted = routed.number
        deliver(routed.frame, from: routed.origin)
    }

    /// Handles a frame whose sender is authentic.
    mutating func deliver(_ frame: Room.Frame, from peer: NodeID) {
        if frame.kind.isPayload { return outputs.append(.received(frame, from: peer)) }
        guard frame.kind == .signal, let signal = Room.decode(Signal.self, from: frame.body),
            let key = members[peer]?.profile.pass.holder
        else { return }
        handle(signal, from: key, viaPeers: true)
    }
}
