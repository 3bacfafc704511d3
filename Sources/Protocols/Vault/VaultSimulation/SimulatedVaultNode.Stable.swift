package import MeshCore
package import MeshVault

extension SimulatedVaultNode {
    /// A change of a simulated disk.
    package enum DiskRecord: Traceable, FieldListable, WireCodable {
        case change(Vault.Change)
        /// An operator copies the disk.
        case copy
        /// An operator puts the copy back.
        case rollBack
        /// Empties the disk but not its copy, so that a snapshot can describe both.
        case clear

        package static var kinds: [StaticString] { ["change", "copy", "roll back", "clear"] }

        package func list<Sink: FieldSink>(into sink: inout Sink) {
            switch self {
            case .change(let change): sink.tag(0, change)
            case .copy: sink.tag(1)
            case .rollBack: sink.tag(2)
            case .clear: sink.tag(3)
            }
        }

        package init(from reader: inout WireReader) throws(WireError) {
            switch try reader.byte() {
            case 0: self = .change(try Vault.Change(from: &reader))
            case 1: self = .copy
            case 2: self = .rollBack
            case 3: self = .clear
            case let tag: throw .unknownTag(UInt64(tag))
            }
        }
    }

    /// A vault's disk and one earlier copy of it.
    package struct Stable: StableState {
        package private(set) var current: Vault.Stable = Vault.Stable()
        private(set) var copy: Vault.Stable = Vault.Stable()

        package init() {}

        package static var amnesia: DiskRecord? { .change(.amnesia) }

        package var records: [DiskRecord] {
            let copied: [DiskRecord] = copy.objects.isEmpty ? [] : copy.records.map { .change($0) } + [.copy, .clear]
            return copied + current.records.map { .change($0) }
        }

        package mutating func apply(_ record: DiskRecord) {
            switch record {
            case .change(let change): current.apply(change)
            case .copy: copy = current
            case .rollBack: current = copy
            case .clear: current = Vault.Stable()
            }
        }
    }
}
