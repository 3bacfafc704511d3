import CSystemCalls
import Glibc

extension SystemCalls {
    /// Handles system calls on files and folders; returns `nil` for other calls.
    static func handleFile(_ call: system_call, _ arguments: Arguments, _ process: SimulatedProcess) -> Int? {
        let files = process.host.files
        let file = process.descriptors[arguments.0] as? OpenFile
        switch call {
        case system_make_folder: return -Int(files.makeFolder(string(arguments.0)))
        case system_open:
            let path = string(arguments.1)
            let (inode, error) = files.open(path, in: file?.inode, Int32(truncatingIfNeeded: arguments.2))
            return inode.map { process.open(OpenFile($0, path)) } ?? -Int(error)
        case system_remove: return -Int(files.remove(string(arguments.1), in: file?.inode))
        case system_rename: return -Int(files.rename(string(arguments.1), to: string(arguments.2), in: file?.inode))
        case system_size_of: return files.find(string(arguments.1), in: file?.inode)?.content.count ?? -Int(ENOENT)
        case _: break
        }
        guard let file else { return nil }
        return handle(call, arguments, file, process)
    }

    private static func handle(
        _ call: system_call, _ arguments: Arguments, _ file: OpenFile, _ process: SimulatedProcess
    ) -> Int {
        let inode = file.inode
        switch call {
        case system_write_at:
            let count = process.host.shortened(arguments.2, rarity: 5)
            unsafe inode.write(Array(bytes(arguments).prefix(count)), at: arguments.3)
            return count
        case system_read_at, system_read:
            let start = min(call == system_read ? file.position : arguments.3, inode.content.count)
            let count = min(arguments.2, inode.content.count - start)
            unsafe outputBuffer(arguments).copyBytes(from: inode.content[start..<start + count])
            file.position = start + count
            return count
        case system_sync:
            let host = process.host
            // A power failure between these two writes leaves only some of the changes on disk.
            if host.generator.number(below: 4) == 0 {
                host.store(inode.takeChanges { host.generator.number(below: 2) == 0 }, for: process)
            }
            if !process.isDead { host.store(inode.takeChanges { true }, for: process) }
            return process.isDead ? -Int(EIO) : 0
        case system_resize:
            inode.resize(arguments.1)
            return 0
        case system_reserve:
            if inode.content.count < arguments.1 { inode.resize(arguments.1) }
            return 0
        case system_size: return inode.content.count
        case system_name:
            let names = inode.names.keys.sorted()
            guard arguments.1 < names.count else { return 0 }
            let name = Array(names[arguments.1].utf8.prefix(255)) + [0]
            unsafe UnsafeMutableRawPointer(bitPattern: arguments.2)?.copyMemory(from: name, byteCount: name.count)
            return 1
        case _: fatalError("unhandled system call \(call.rawValue) on a file")
        }
    }

    private static func string(_ address: Int) -> String {
        unsafe UnsafePointer<CChar>(bitPattern: address).map { unsafe String(cString: $0) } ?? ""
    }
}
