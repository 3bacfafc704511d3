/// What the folder of ``HostSettings/image`` has besides the files of its image.
package enum ImageLayout {
    /// The empty folders that a host covers.
    package static let mountPoints: [String] = ["/dev", "/proc", "/run", "/sys"]
    package static let folder: String = "/.mesh"
    /// What an empty disk starts with, and what `/run` does.
    package static let disk: String = folder + "/disk", run: String = folder + "/run"
    /// The paths of the volumes, each with a zero after it.
    package static let volumes: String = folder + "/volumes"
    /// In an image without `/bin/sh`: the places of the machine's shell, of its libraries and of its loader, which
    /// gives the process its name.
    package static let shell: String = folder + "/bin/sh", libraries: String = folder + "/lib"
    package static let loader: String = folder + "/sh"
}
