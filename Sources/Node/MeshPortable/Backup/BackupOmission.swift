package import MeshCore

/// Data that a backup is known to lack, with an id by which an operator accepts that and nothing else.
package struct BackupOmission: Sendable {
    /// The same in each backup with this omission.
    package let id: String
    package let text: String

    package init(_ text: String) {
        id = String(Checksum.crc32c(Array(text.utf8)), radix: 16)
        self.text = text
    }

    package init(closedChannelsOf node: NodeID, hiddenFrom reader: NodeID) {
        id = node.description
        text =
            "\(node.description) has closed channels that \(reader.description) may not read; "
            + "back them up through one of their members"
    }
}
