/// A self-organising overlay network, in which each node has a few links and reaches the other members through them.
///
/// A node links with the nearest live member on each side of it in the order of their ids. These links form a ring,
/// which keeps the overlay connected. Its remaining links are shortcuts into the buckets of the XOR metric. A packet
/// moves to the neighbour that is closest to its target.
///
/// Every node knows all members, but not which of them are running. Members are trusted to forward packets; the
/// overlay does not authenticate a packet's origin, which is the job of the layer above it.
///
/// Source: Maymounkov and Mazières, "Kademlia" (IPTPS 2002), for the buckets; Rowstron and Druschel, "Pastry"
/// (Middleware 2001), for the routing rule and the choice of nearby shortcuts.
package enum Overlay {}
