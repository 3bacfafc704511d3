import CPresentRun
import Scenarios

/// Calls `body`, and returns `false` if it was abandoned.
///
/// It is defined in `Guard.c`, and C cannot declare a closure.
@_silgen_name("call_guarded")
private func callGuarded(_ body: () -> Void) -> Bool

/// Makes a trap in the code under test a failure of its run, instead of the end of the process.
package enum TrapHandling {
    /// Applies to all runs that begin afterwards.
    package static func install() { installation }

    private static let installation: Void = TrapGuard.install(
        TrapGuard(call: { callGuarded($0) }, lastTrap: { lastTrap() }, noteProgress: { note_progress() }))

    private static func lastTrap() -> Trap {
        let (kind, count) = unsafe (last_trap().pointee.kind, Int(last_trap().pointee.frame_count))
        let addresses = unsafe Array(UnsafeBufferPointer(start: last_trap_frames(), count: count))
        if kind == trap_kind_endless_loop { return Trap(.endlessLoop, at: SourceFrame.ownLine(at: addresses)) }
        if kind == trap_kind_stack_overflow {
            // The innermost frames are whatever the recursion happened to call last.
            let repeated = addresses.filter { address in addresses.count { $0 == address } > 1 }
            return Trap(.stackOverflow, at: SourceFrame.ownLine(at: Set(repeated).sorted()))
        }
        let printed = RuntimeMessage(unsafe String(cString: last_trap_message()))
        let line = printed?.ownLine ?? SourceFrame.ownLine(at: addresses)
        // Optimised code prints nothing, and has the message in its debug information.
        let message = printed?.text ?? SourceFrame.all(at: addresses).first?.failure
        let place = line ?? (message == nil ? addresses.first.map { "offset \($0) of the executable" } : nil)
        return Trap(.failedCheck(message ?? "a check failed"), at: place)
    }
}
