import CPages
import CommandSupport
package import Foundation
import MeshCore

/// The version of Mesh.
package enum Version {
    /// The release version; builds made by `scripts/package` append their commit.
    package static let text = unsafe String(cString: mesh_version())
}

/// This executable, which a record names because another build may explore differently.
package enum Build {
    /// A fingerprint of the executable; empty if it cannot be read.
    package static let fingerprint: String = {
        guard let file = Platform.executable, let data = try? Data(contentsOf: file, options: .alwaysMapped) else {
            return ""
        }
        return fingerprint(of: data)
    }()

    /// A fingerprint of a file, which may be mapped and larger than the memory.
    package static func fingerprint(of data: Data) -> String {
        var digest = Digest()
        digest.mix(data.count)
        for start in stride(from: 0, to: data.count, by: 1 << 16) {
            digest.mix(Bytes([UInt8](data[start..<min(start + 1 << 16, data.count)])))
        }
        return digest.description
    }
}
