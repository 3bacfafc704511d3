package import MeshCore

// How the address of a node that has moved spreads; see ``AddressHints``.
//
// A trust update with an address is a hint, and one without asks for it. Earlier releases ignore the question.
extension TrustExchange {
    /// Whether an address means the same at both ends of a link; another machine would reach itself at a loopback one.
    func isUsable(_ address: Address, onLoopback: Bool) -> Bool { onLoopback || !platform.isLoopback(address) }

    /// Takes a verified peer's address from its hello, and tells the other members if it has changed.
    ///
    /// - Parameter source: The host from which the hello came; `nil` for a tunnel.
    package mutating func noteAddress(in hello: LinkFrame.Hello, of id: NodeID, source: String?, isLoopback: Bool) {
        guard let port = hello.port, let host = hello.host.isEmpty ? source : hello.host, let known = trust[id] else {
            return
        }
        let address = Address(host: host, port: port)
        guard isUsable(address, onLoopback: isLoopback) else { return }
        announced[id] = address
        let contact = Contact(key: known.key, address: address)
        guard !configured.contains(id), known.address != address, store(contact) else { return }
        // Once for each process, or the two addresses of one machine could chase each other through an overlay.
        guard exchange(&spreadInstances[id], with: hello.instance) != hello.instance else { return }
        propagate([.trusted(contact)], from: nil)
    }

    /// Handles the address that a member names for a trusted peer, and returns whether it was stored.
    mutating func takeAddress(of contact: Contact, from sender: NodeID) -> Bool {
        let id = contact.key.id
        guard let address = contact.address, !configured.contains(id) else { return false }
        // A second-hand address never replaces a known one.
        if trust[id]?.address == nil, !links.contains(id) { return store(contact) }
        if trust[id]?.address != address { effects.append(.hint(address, for: id, from: sender)) }
        return false
    }

    /// Asks some members for the address of a peer that does not answer at the known one.
    package mutating func askForAddress(of key: PublicKey, _ hints: inout AddressHints) {
        guard settings.isOpen, !configured.contains(key.id) else { return }
        for member in hints.membersToAsk(among: links.keys.filter { $0 != key.id }) {
            send([.trusted(Contact(key: key, address: nil))], to: member)
        }
    }

    /// The answer to a member's question; `nil` if no address would be of use on that link.
    func answer(about known: Contact, on link: Link) -> LinkFrame.TrustUpdate? {
        // Only a link that this node has dialed shows that the known address is right.
        let announced = links[known.key.id]?.isInitiator == true ? nil : announced[known.key.id]
        // An answer that lost its address on the way would be the next question.
        guard let address = announced ?? known.address, address.port != 0, !address.host.contains("%"),
            isUsable(address, onLoopback: link.isLoopback)
        else { return nil }
        return .trusted(Contact(key: known.key, address: address))
    }

    /// Handles a change on the local network.
    package mutating func note(_ event: DiscoveryEvent) {
        switch event {
        case .found(let contact):
            neighbours[contact.key.id] = contact
            adopt(contact)
        case .lost(let contact): neighbours[contact.key.id] = nil
        }
    }

    /// Takes the address of a trusted neighbour that has no link, unless the settings have one.
    mutating func adopt(_ neighbour: Contact) {
        let id = neighbour.key.id
        guard let known = trust[id], neighbour.address != nil, known.address != neighbour.address,
            !configured.contains(id), !links.contains(id)
        else { return }
        store(neighbour)
    }
}
