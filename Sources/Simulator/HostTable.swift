public import MeshCore

/// The nodes of a simulation, by zero-based index.
///
/// It reads a host in place. In code that is not specialised for the machine, reading one field of an array's element
/// copies the whole element, which here includes the machine and its disk.
@usableFromInline
struct HostTable<Machine: StateMachine>: Sendable {
    @usableFromInline var storage: ContiguousArray<Host<Machine>> = []
    /// Stored, because unspecialised code would look up the type of the elements to count them.
    @usableFromInline var count: Int = 0

    @inlinable
    init() {}

    @inlinable var indices: Range<Int> { 0..<count }

    @inlinable
    subscript(index: Int) -> Host<Machine> {
        @inline(__always) _read {
            let hosts = storage.span
            yield hosts[index]
        }
        @inline(__always) _modify { yield &storage[index] }
    }

    mutating func append(_ host: Host<Machine>) {
        storage.append(host)
        count += 1
    }
}
