/// The seccomp filter, which decides at which calls a program stops for the tracer.
///
/// A call stops unless it is listed here, so the tracer learns of every call that nobody has thought about.
enum CallFilter {
    /// The calls that neither wait nor reveal time or randomness.
    private static let harmless: [SystemCall] = [
        .close, .lseek, .mprotect, .munmap, .brk, .rt_sigaction, .rt_sigprocmask, .rt_sigreturn, .madvise, .epoll_ctl,
        .getpid, .gettid, .ioctl, .access, .faccessat, .faccessat2, .readlink, .readlinkat, .mremap, .sigaltstack,
        .rt_sigpending, .dup, .dup2, .dup3, .close_range, .pipe, .pipe2, .socketpair, .eventfd, .eventfd2,
        .epoll_create, .epoll_create1, .clone, .fork, .vfork, .execve, .execveat, .uname, .getcwd, .chdir, .fchdir,
        .umask, .chmod, .fchmod, .fchmodat, .fchmodat2, .chown, .fchown, .lchown, .fchownat, .getuid, .geteuid, .getgid,
        .getegid, .getresuid, .getresgid, .getgroups, .setuid, .setgid, .setreuid, .setregid, .setresuid, .setresgid,
        .setgroups, .setfsuid, .setfsgid, .capget, .capset, .getppid, .getpgrp, .getpgid, .getsid, .setpgid, .setsid,
        .getrlimit, .setrlimit, .prlimit64, .getpriority, .setpriority, .ioprio_get, .ioprio_set, .sched_getparam,
        .sched_setparam, .sched_getscheduler, .sched_setscheduler, .sched_get_priority_max, .sched_get_priority_min,
        .sched_getattr, .arch_prctl, .prctl, .set_tid_address, .set_robust_list, .get_robust_list, .membarrier, .mlock,
        .mlock2, .munlock, .mlockall, .munlockall, .mbind, .get_mempolicy, .set_mempolicy, .pkey_alloc, .pkey_free,
        .pkey_mprotect, .memfd_create, .shmget, .shmat, .shmdt, .shmctl, .semget, .semctl, .msgget, .msgctl,
        .readahead, .sync_file_range, .getxattr, .lgetxattr, .fgetxattr, .listxattr, .llistxattr,
        .flistxattr, .setxattr, .lsetxattr, .fsetxattr, .removexattr, .lremovexattr, .fremovexattr, .inotify_init,
        .inotify_init1, .inotify_add_watch, .inotify_rm_watch, .personality, .seccomp, .exit_group,
    ]

    /// The harmless calls that a disk must know of; their stops take no virtual time, and let no other thread run.
    static let observed: [SystemCall] = [
        .mprotect, .pkey_mprotect, .chmod, .fchmod, .fchmodat, .fchmodat2, .sync_file_range,
    ]

    /// The calls that older kernels lack, and that programs therefore replace by others.
    private static let missing: [SystemCall] = [
        .rseq, .clone3, .io_uring_setup, .io_setup, .splice, .tee, .vmsplice, .copy_file_range, .pidfd_open, .openat2,
        .futex_waitv, .perf_event_open, .userfaultfd,
    ]

    /// The commonest calls that stop, which need not be compared with all others first.
    private static let frequent: [SystemCall] = [.futex, .read, .write, .epoll_wait, .epoll_pwait, .sendto, .recvfrom]

    private static let allow: Int = 0x7fff_0000
    private static let stop: Int = 0x7ff0_0000
    private static let refuse: Int = 0x5_0000 - Errno.notImplemented

    /// The instructions, in classic BPF.
    static func program(hasDisk: Bool) -> [Int] {
        let (x86, sharedMapping, anonymousMapping) = (0xc000_003e, 1, 0x20)
        let (waitForLock, waitForFileLock) = (7, 38)
        var code = [load(4), skip(ifEqual: x86, 1, else: 0), finish(stop), load(0)]
        for call in frequent { code += rule(call, [finish(stop)]) }
        code += rule(
            .mmap,
            [load(argument: 3), skip(ifAny: anonymousMapping, 2, else: 0), skip(ifAny: sharedMapping, 0, else: 1)]
                + [finish(stop), finish(allow)])
        code += rule(
            .fcntl,
            [load(argument: 1), skip(ifEqual: waitForLock, 1, else: 0), skip(ifEqual: waitForFileLock, 0, else: 1)]
                + [finish(stop), finish(allow)])
        let writable = 2
        let stopIfWritable = [load(argument: 2), skip(ifAny: writable, 0, else: 1), finish(stop), finish(allow)]
        for call in observed where hasDisk {
            code += rule(call, call == .mprotect || call == .pkey_mprotect ? stopIfWritable : [finish(stop)])
        }
        for call in harmless { code += rule(call, [finish(allow)]) }
        for call in missing { code += rule(call, [finish(refuse)]) }
        return code + [finish(stop)]
    }

    private static func rule(_ call: SystemCall, _ body: [Int]) -> [Int] {
        [skip(ifEqual: call.rawValue, 0, else: body.count)] + body
    }

    private static func load(_ offset: Int) -> Int { 0x20 | offset << 32 }
    private static func load(argument: Int) -> Int { load(16 + 8 * argument) }
    private static func finish(_ verdict: Int) -> Int { 0x06 | verdict << 32 }

    private static func skip(ifEqual value: Int, _ count: Int, else other: Int) -> Int {
        0x15 | count << 16 | other << 24 | value << 32
    }

    private static func skip(ifAny bits: Int, _ count: Int, else other: Int) -> Int {
        0x45 | count << 16 | other << 24 | bits << 32
    }
}
