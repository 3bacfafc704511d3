public import MeshCore

extension Simulation {
    /// Uses another seed for all later random decisions.
    ///
    /// Earlier decisions stand: in-flight messages and writes complete at the same time as before.
    ///
    /// - Parameter change: Replaces a machine's random generator; it is called for each machine and for the copy used
    ///   for its restarts.
    /// - Complexity: O(nodes).
    public mutating func reseed(_ seed: UInt64, _ change: (inout Machine, Random) -> Void) {
        runningDigest.mix(now)
        runningDigest.mix(DigestTag.reseed)
        runningDigest.mix(seed)
        random = Random(seed: seed)
        network.reseed(random.derived(.network, 0))
        for host in 0..<hosts.count {
            let generator = random.derived(.machine, id(host).rawValue)
            change(&hosts[host].machine, generator)
            if case .reseededFunction(let make, _) = hosts[host].factory {
                hosts[host].factory = .reseededFunction(make, generator)
                continue
            }
            var machine = hosts[host].factory.makeMachine(id(host), restart: 0)
            change(&machine, generator)
            hosts[host].factory = .machine(machine)
        }
    }
}
