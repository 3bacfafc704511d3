import MeshCore
import MeshRuntime

/// Ann shares a photo album with Bo and Cy, and then revokes Cy: `photo-album [FIRST-PORT]`.
///
/// The three nodes run in this process and keep their data in memory. All of them store every photo, encrypted.
enum PhotoAlbum {
    /// One object that holds all photos, so that one grant covers them.
    struct Album {
        var photos: [(title: Bytes, image: Bytes)] = []

        init() {}

        init(_ encoded: Bytes) throws {
            var reader = WireReader(encoded)
            while reader.remaining > 0 {
                photos.append((try reader.bytes(limit: 100), try reader.bytes(limit: 1 << 20)))
            }
        }

        var encoded: Bytes {
            var writer = WireWriter()
            for photo in photos {
                writer.bytes(photo.title)
                writer.bytes(photo.image)
            }
            return Bytes(writer.bytes)
        }

        /// Adds a picture of 100 kB, so that the album is stored in chunks.
        mutating func add(_ title: Bytes) {
            photos.append((title, Bytes((0..<100_000).map { _ in .random(in: 0...255) })))
        }
    }

    static func main(_ arguments: [String]) async throws {
        guard let port = UInt16(arguments.first ?? "17461"), (1...65_533).contains(port) else {
            return print("usage: photo-album [FIRST-PORT]")
        }
        let identities = [Identity(), Identity(), Identity()]
        let (annKey, boKey, cyKey) = (identities[0].publicKey, identities[1].publicKey, identities[2].publicKey)
        let nodes = try await start(identities, firstPort: port)
        let (ann, bo, cy) = (nodes[0].vault, nodes[1].vault, nodes[2].vault)

        func show(_ name: String, _ vault: VaultStore) async throws {
            do {
                let album = try Album(await vault.read("album", owner: annKey).value)
                print("  \(name) sees \(album.photos.map { "\($0.title)" }.joined(separator: ", "))")
            } catch let error as VaultError where error.reason == .accessDenied {
                print("  \(name) is refused")
            }
        }

        print("ann stores her album")
        var album = Album()
        album.add("beach")
        try await ann.put(album.encoded, named: "album")
        try await show("bo", bo)

        print("ann shares it with bo and cy")
        try await ann.grant("album", to: boKey)
        try await ann.grant("album", to: cyKey)
        try await show("bo", bo)
        try await show("cy", cy)

        print("ann revokes cy, adds a photo and goes offline")
        try await ann.revoke("album", from: cyKey)
        album.add("wedding")
        try await ann.put(album.encoded, named: "album")
        await nodes[0].stop()
        try await show("bo", bo)
        try await show("cy", cy)
        for node in nodes.dropFirst() { await node.stop() }
    }

    /// Starts a cluster on loopback.
    ///
    /// With a `folder` in its configuration, a node would keep the vault on disk.
    static func start(_ identities: [Identity], firstPort: UInt16) async throws -> [Mesh] {
        let contacts = identities.enumerated().map { index, identity in
            Contact(key: identity.publicKey, address: Address(host: "127.0.0.1", port: firstPort + UInt16(index)))
        }
        var nodes: [Mesh] = []
        for (identity, own) in zip(identities, contacts) {
            let links = TCPTransport.Configuration(
                identity: identity, listen: own.address, peers: contacts.filter { $0 != own })
            let node = Mesh(Mesh.Configuration(id: own.key.id, peers: contacts.map(\.key.id)), over: links)
            try await node.start()
            nodes.append(node)
        }
        return nodes
    }
}
