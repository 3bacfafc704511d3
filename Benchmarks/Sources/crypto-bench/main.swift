import Arguments
import Glibc
import MeshCore
import MeshRuntime

let usage: String = """
    Measures the processor time of signing, of verifying, and of a message that a node signs or seals for itself.

      crypto-bench [--quick]

      --quick  a smoke test with a twentieth of the operations
    """

var arguments: Arguments = Arguments(usage: usage)
let count: Int = arguments.flag("--quick") ? 100 : 2_000
arguments.finish()

/// Exits unless each operation returns true.
func measure(_ name: String, size: Int, _ operation: () async throws -> Bool) async throws {
    let start: clock_t = clock()
    for _ in 0..<count where try await !operation() {
        print("crypto-bench: \(name) has failed")
        exit(1)
    }
    let nanoseconds: Int = (clock() - start) * (1_000_000_000 / Int(CLOCKS_PER_SEC)) / count
    print("\(name), \(size) B: \(Interval(nanoseconds: Int64(nanoseconds)))")
}

let identity: Identity = Identity()
let (key, network): (PublicKey, InProcessNetwork) = (identity.publicKey, InProcessNetwork())
let node: Mesh = Mesh(Mesh.Configuration(id: key.id, peers: [key.id]), identity: identity) {
    [key, network] () throws(MeshError) in
    try InProcessTransport(network, key: key)
}
try await node.start()
for size in [100, 16_384] {
    let bytes: [UInt8] = [UInt8](repeating: 7, count: size)
    let signature: [UInt8] = identity.sign(bytes)
    try await measure("signing", size: size) { identity.sign(bytes) == signature }
    try await measure("verifying", size: size) { key.verifies(signature, of: bytes) }
    try await measure("a signed message and its receipt", size: size) {
        try await node.send(Bytes(bytes), to: [key.id], protection: .signed).isComplete
    }
    try await measure("a sealed message and its receipt", size: size) {
        try await node.send(Bytes(bytes), to: [key.id], protection: .sealed).isComplete
    }
}
await node.stop()
