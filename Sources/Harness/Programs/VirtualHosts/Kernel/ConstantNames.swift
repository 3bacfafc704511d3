/// The names by which the manual of Linux knows the values of an argument.
struct ConstantNames {
    /// The bits that hold one of several ``choices``; each other bit is a flag.
    private var field: Int = 0
    private var choices: [Int: String] = [:]
    private var flags: [Int: String] = [:]
    private let prefix: String

    /// Each list has names without their prefix; a name follows the value before it, unless it has `=` and a number.
    private init(_ prefix: String, choices: String = "", field: Int = -1, flags: String = "") {
        func table(_ list: String, first: Int, next: (Int) -> Int) -> [Int: String] {
            var (table, value): ([Int: String], Int) = ([:], first)
            for entry in list.split(separator: " ") {
                let parts: [Substring] = entry.split(separator: "=")
                if parts.count == 2 { value = Int(parts[1], radix: 16) ?? 0 }
                table[value] = String(parts[0])
                value = next(value)
            }
            return table
        }
        (self.prefix, self.field) = (prefix, choices.isEmpty ? 0 : field)
        self.choices = table(choices, first: 0) { $0 + 1 }
        self.flags = table(flags, first: 1) { $0 * 2 }
    }

    func text(of value: Int) -> String {
        let choice: [String] = field == 0 ? [] : [choices[value & field].map { prefix + $0 } ?? "\(value & field)"]
        let bits: [Int] = (0..<32).map { 1 << $0 }.filter { (value & ~field).has($0) }
        let names: [String] =
            choice + bits.map { bit in flags[bit].map { prefix + $0 } ?? "0x\(String(bit, radix: 16))" }
        return names.isEmpty ? "0" : names.joined(separator: "|")
    }

    static let errors: ConstantNames = ConstantNames(
        "E",
        choices: """
            PERM=1 NOENT SRCH INTR IO NXIO 2BIG NOEXEC BADF CHILD AGAIN NOMEM ACCES FAULT NOTBLK BUSY EXIST XDEV NODEV \
            NOTDIR ISDIR INVAL NFILE MFILE NOTTY TXTBSY FBIG NOSPC SPIPE ROFS MLINK PIPE DOM RANGE DEADLK NAMETOOLONG \
            NOLCK NOSYS NOTEMPTY LOOP NOMSG=2a IDRM NOTSOCK=58 DESTADDRREQ MSGSIZE PROTOTYPE NOPROTOOPT PROTONOSUPPORT \
            SOCKTNOSUPPORT OPNOTSUPP PFNOSUPPORT AFNOSUPPORT ADDRINUSE ADDRNOTAVAIL NETDOWN NETUNREACH NETRESET \
            CONNABORTED CONNRESET NOBUFS ISCONN NOTCONN SHUTDOWN TOOMANYREFS TIMEDOUT CONNREFUSED HOSTDOWN HOSTUNREACH \
            ALREADY INPROGRESS
            """)
    private static let signals: ConstantNames = ConstantNames(
        "SIG",
        choices: """
            HUP=1 INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN \
            TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS
            """)
    private static let clocks: ConstantNames = ConstantNames(
        "CLOCK_",
        choices: """
            REALTIME MONOTONIC PROCESS_CPUTIME_ID THREAD_CPUTIME_ID MONOTONIC_RAW REALTIME_COARSE MONOTONIC_COARSE \
            BOOTTIME TAI=b
            """)
    private static let opening: ConstantNames = ConstantNames(
        "O_", choices: "RDONLY WRONLY RDWR", field: 3,
        flags: """
            CREAT=40 EXCL NOCTTY TRUNC APPEND NONBLOCK DSYNC ASYNC DIRECT LARGEFILE DIRECTORY NOFOLLOW NOATIME CLOEXEC \
            SYNC PATH TMPFILE
            """)
    private static let messages: ConstantNames = ConstantNames(
        "MSG_",
        flags: """
            OOB PEEK DONTROUTE CTRUNC TRUNC=20 DONTWAIT EOR WAITALL CONFIRM=800 ERRQUEUE=2000 NOSIGNAL MORE WAITFORONE \
            FASTOPEN=20000000 CMSG_CLOEXEC
            """)
    private static let futexes: ConstantNames = ConstantNames(
        "FUTEX_",
        choices: "WAIT WAKE FD REQUEUE CMP_REQUEUE WAKE_OP LOCK_PI UNLOCK_PI TRYLOCK_PI WAIT_BITSET WAKE_BITSET",
        field: FutexFlag.operation, flags: "PRIVATE_FLAG=80 CLOCK_REALTIME")
    private static let descriptorFlags: String = "NONBLOCK=800 CLOEXEC=80000"

    /// `nil` if the argument is a plain number.
    static func of(_ name: Parameter, in call: SystemCall) -> ConstantNames? {
        switch (name, call) {
        case (.signal, _): signals
        case (.clock, _): clocks
        case (.protection, _): ConstantNames("PROT_", flags: "READ WRITE EXEC")
        case (.family, _): ConstantNames("AF_", choices: "UNIX=1 INET INET6=a NETLINK=10 PACKET")
        case (.level, _): ConstantNames("SOL_", choices: "IP SOCKET TCP=6 UDP=11 IPV6=29")
        case (.protocolNumber, _): ConstantNames("IPPROTO_", choices: "ICMP=1 TCP=6 UDP=11")
        case (.kind, .socket):
            ConstantNames("SOCK_", choices: "STREAM=1 DGRAM RAW SEQPACKET=5", field: 15, flags: descriptorFlags)
        case (.kind, .getitimer), (.kind, .setitimer): ConstantNames("ITIMER_", choices: "REAL VIRTUAL PROF")
        case (.kind, .waitid): ConstantNames("P_", choices: "ALL PID PGID PIDFD")
        case (.kind, .getrusage): ConstantNames("RUSAGE_", choices: "CHILDREN=-1 SELF THREAD")
        case (.operation, _): operations(of: call)
        case (.flags, _): flags(of: call)
        case _: nil
        }
    }

    private static func operations(of call: SystemCall) -> ConstantNames? {
        switch call {
        case .futex: futexes
        case .flock: ConstantNames("LOCK_", flags: "SH EX NB UN")
        case .fcntl: ConstantNames("F_", choices: "SETLKW=7 OFD_SETLKW=26")
        case .shutdown: ConstantNames("SHUT_", choices: "RD WR RDWR")
        case .fadvise64: ConstantNames("POSIX_FADV_", choices: "NORMAL RANDOM SEQUENTIAL WILLNEED DONTNEED NOREUSE")
        case .ioctl:
            ConstantNames("SIOC", choices: "OUTQ=5411 GIFADDR=8915 GIFDSTADDR=8917 GIFBRDADDR=8919 GIFNETMASK=891b")
        case .ptrace: ConstantNames("PTRACE_", choices: "TRACEME GETREGS=c ATTACH=10 DETACH GETREGSET=4204")
        case _: nil
        }
    }

    private static func flags(of call: SystemCall) -> ConstantNames? {
        switch call {
        case .open, .openat: opening
        case .recvfrom, .sendto, .recvmsg, .sendmsg, .recvmmsg, .sendmmsg: messages
        case .preadv2, .pwritev2: ConstantNames("RWF_", flags: "HIPRI DSYNC SYNC NOWAIT APPEND")
        case .splice: ConstantNames("SPLICE_F_", flags: "MOVE NONBLOCK MORE GIFT")
        case .accept4: ConstantNames("SOCK_", flags: descriptorFlags)
        case .timerfd_create: ConstantNames("TFD_", flags: descriptorFlags)
        case .signalfd4: ConstantNames("SFD_", flags: descriptorFlags)
        case .wait4, .waitid: ConstantNames("W", flags: "NOHANG STOPPED EXITED CONTINUED NOWAIT=1000000 ALL=40000000")
        case .newfstatat, .statx, .unlinkat, .linkat, .utimensat:
            ConstantNames("AT_", flags: "SYMLINK_NOFOLLOW=100 REMOVEDIR SYMLINK_FOLLOW NO_AUTOMOUNT EMPTY_PATH")
        case .renameat2: ConstantNames("RENAME_", flags: "NOREPLACE EXCHANGE WHITEOUT")
        case .fallocate: ConstantNames("FALLOC_FL_", flags: "KEEP_SIZE PUNCH_HOLE COLLAPSE_RANGE=8 ZERO_RANGE")
        case .mmap:
            ConstantNames("MAP_", flags: "SHARED PRIVATE FIXED=10 ANONYMOUS NORESERVE=4000 POPULATE SYNC=80000")
        case .msync: ConstantNames("MS_", flags: "ASYNC INVALIDATE SYNC")
        case .getrandom: ConstantNames("GRND_", flags: "NONBLOCK RANDOM INSECURE")
        case .clock_nanosleep, .timer_settime, .timerfd_settime: ConstantNames("TIMER_", flags: "ABSTIME CANCEL_ON_SET")
        case .msgsnd, .msgrcv: ConstantNames("IPC_", flags: "NOWAIT=800")
        case _: nil
        }
    }
}
