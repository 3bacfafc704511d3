import Glibc
import MeshCore

// Probes and small gossip messages use UDP, so that large messages do not delay them. They fall back to TCP, which all
// other messages use, where datagrams do not get through.
extension TCPTransport {
    /// Sends a message as a datagram if its kind allows that, it is small enough, and datagrams get through.
    mutating func sendDatagram(_ message: MeshNode.Message, over link: Link) -> Bool {
        guard message.usesDatagrams, link.datagramPath.isUsable, let session = link.datagrams,
            let endpoint = link.datagramEndpoint
        else { return false }
        var content: [UInt8] = [link.datagramPath.flags]
        LinkFrame.appendContent(message, to: &content)
        guard content.count + DatagramSession.overhead <= limits.datagramBytes else { return false }
        transmit(session.seal(content), to: endpoint)
        return true
    }

    private mutating func transmit(_ datagram: [UInt8], to endpoint: SocketAddress) {
        let count = unsafe endpoint.withSockaddr(asIPv6: datagramsAreIPv6) { address, length in
            unsafe sendto(datagramSocket, datagram, datagram.count, Int32(MSG_NOSIGNAL), address, length)
        }
        // A datagram that the kernel rejects is dropped, as the network might drop it.
        if count > 0 { counters.datagramsSent += 1 }
    }

    /// Sets up datagrams on a new link, and probes whether they get through.
    mutating func openDatagrams(_ link: Link, port: UInt16?) {
        guard datagramSocket >= 0, let port, let material = link.session.export(DatagramSession.materialBytes) else {
            return
        }
        let session = DatagramSession(material: material, isInitiator: link.isInitiator)
        link.datagrams = session
        link.datagramEndpoint = link.remote
        link.datagramEndpoint?.port = port
        datagramLinks[session.peerSessionID] = link
        // The other side creates its session a moment later, and replies.
        if link.isInitiator { probe(link) }
    }

    /// Sends an empty datagram, which reports whether the peer's datagrams arrive.
    mutating func probe(_ link: Link) {
        guard let session = link.datagrams, let endpoint = link.datagramEndpoint else { return }
        transmit(session.seal([link.datagramPath.flags]), to: endpoint)
    }

    /// Receives up to 256 datagrams, so that a flood does not delay links.
    mutating func readDatagrams(at now: Instant, into events: inout [TransportEvent]) {
        for _ in 0..<256 {
            guard let (count, sender) = Sockets.receive(from: datagramSocket, into: &datagram) else { return }
            counters.datagramsReceived += 1
            guard let sessionID = DatagramSession.sessionID(of: datagram, count), let link = datagramLinks[sessionID],
                let session = link.datagrams
            else {
                counters[.strayDatagram] += 1
                continue
            }
            do throws(DatagramSession.Failure) {
                take(try session.open(datagram, count), from: link, at: sender, now, into: &events)
            } catch {
                // Anyone can send these, so the link stays open.
                counters[error == .replayed ? .replayedDatagram : .forgedDatagram] += 1
            }
        }
    }

    private mutating func take(
        _ content: [UInt8], from link: Link, at sender: SocketAddress, _ now: Instant,
        into events: inout [TransportEvent]
    ) {
        guard let flags = content.first, link.phase == .open, let key = link.key else { return }
        // The peer may have moved, or a NAT may have changed its port.
        link.datagramEndpoint = sender
        if link.datagramPath.receive(flags: flags, isProbe: content.count == 1, at: now) { probe(link) }
        guard content.count > 1 else { return }
        guard peers[key.id]?.rate.charge(bytes: content.count, messages: 1, at: now) == nil else {
            return counters[.hastyDatagram] += 1
        }
        do throws(WireError) {
            events.append(.received(try LinkFrame.message(Array(content[1...])), from: key.id))
        } catch {
            problems.reportUndecodable(from: key.id, error)
            return disconnect(link, Refusal(error, otherwise: .malformedMessage), at: now, into: &events)
        }
        counters.received += 1
        markUsed(link)
    }

    /// Probes the UDP path periodically, and stops using it when replies cease; returns the time of the next check.
    mutating func checkDatagrams(_ link: Link, at now: Instant) -> Instant {
        guard link.datagrams != nil else { return .distantFuture }
        if link.datagramPath.check(limits, at: now) { probe(link) }
        return link.datagramPath.nextProbe
    }
}
