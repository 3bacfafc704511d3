/// The exit statuses that all subcommands share.
package enum ExitStatus: Int32 {
    /// The subcommand succeeded; for a test, every expectation held.
    case success = 0
    /// An expectation was broken, or the subcommand's answer is negative.
    case failure = 1
    /// An argument or a file is invalid, or the subcommand could not do its work.
    case usage = 2
    /// The verdict is unknown, for example because a checker ran out of budget or runs are missing.
    case unknown = 3
    /// A run was not deterministic.
    case notDeterministic = 4
    /// An external program violated the contract, so its protocol was not checked.
    case contractViolation = 5
    /// Ctrl-C or SIGTERM interrupted the subcommand; shells report the same status for Ctrl-C.
    case interrupted = 130
}
