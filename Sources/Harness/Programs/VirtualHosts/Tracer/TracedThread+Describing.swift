extension TracedThread {
    /// The pending call with the names of its files, as `strace -y` shows it: `fsync(3<data/log>, 0, 0)`.
    ///
    /// Addresses and inode numbers are left out, because the calls of two runs are compared.
    var callText: String {
        let (descriptor, paths) = (call.number?.descriptorArgument, call.number?.pathArguments ?? [])
        let arguments = (0...max(2, paths.last ?? 0)).map { index in
            if paths.contains(index) { return readPath(self[index]).bytes.text.debugDescription }
            guard self[index].magnitude < 1 << 20 else { return "_" }
            return "\(self[index])" + (index == descriptor ? fileName(of: self[index]).map { "<\($0)>" } ?? "" : "")
        }
        let name = call.number.map { "\($0)" } ?? "call \(self[.callNumber])"
        return "\(name)(\(arguments.joined(separator: ", ")))"
    }

    private func fileName(of number: Int) -> String? {
        guard let file = descriptor(number), file.status?.linkCount != 0 else { return nil }
        let path = withExtendedLifetime(file) { file.path.target }
        return path.isAbsolute ? path.shortText : nil
    }
}

extension SystemCall {
    /// The position of the argument that may be the descriptor of a file or directory.
    fileprivate var descriptorArgument: Int? {
        switch self {
        case .read, .readv, .pread64, .preadv, .preadv2, .write, .writev, .pwrite64, .pwritev, .pwritev2, .close,
            .fsync, .fdatasync, .syncfs, .sync_file_range, .ftruncate, .fallocate, .fadvise64, .flock, .fcntl, .ioctl,
            .fstat, .fstatfs, .lseek, .getdents, .getdents64, .copy_file_range:
            0
        case .sendfile: 1
        case _: pathArguments.first == 1 ? 0 : nil
        }
    }

    /// The positions of the arguments that are paths.
    fileprivate var pathArguments: [Int] {
        switch self {
        case .open, .creat, .stat, .lstat, .statfs, .access, .truncate, .mkdir, .rmdir, .unlink, .mknod, .readlink,
            .execve, .chdir, .utime, .utimes:
            [0]
        case .openat, .openat2, .newfstatat, .statx, .mkdirat, .mknodat, .unlinkat, .readlinkat, .utimensat: [1]
        case .rename, .link, .symlink: [0, 1]
        case .symlinkat: [0, 2]
        case .renameat, .renameat2, .linkat: [1, 3]
        case _: []
        }
    }
}
