extension Channel.Node {
    /// The applied batches on which no other depends; a node that has applied them has everything that this one has.
    package var headHashes: [Channel.BatchHash] { replica.graph.heads.map { replica.graph.vertices[Int($0)].hash } }
}
