/// The platform's means to survive a trap in the code under test, which this module cannot have itself.
package struct TrapGuard: Sendable {
    /// Calls a function, and returns `false` if it was abandoned at a trap.
    ///
    /// What it was changing is then undefined.
    let call: @Sendable (() -> Void) -> Bool
    /// Describes why the thread's last call was abandoned.
    let lastTrap: @Sendable () -> Trap
    /// Tells a long call from an endless loop.
    let noteProgress: @Sendable () -> Void

    package init(
        call: @escaping @Sendable (() -> Void) -> Bool, lastTrap: @escaping @Sendable () -> Trap,
        noteProgress: @escaping @Sendable () -> Void
    ) {
        (self.call, self.lastTrap, self.noteProgress) = (call, lastTrap, noteProgress)
    }

    #if !hasFeature(Embedded)
    /// At most one element; an array is stored in a single word.
    private nonisolated(unsafe) static var installed: [TrapGuard] = []

    /// Sets the guard of this process, once.
    package static func install(_ trapGuard: TrapGuard) { unsafe installed = [trapGuard] }
    #endif

    /// The guard for the code of a subject; `nil` for Mesh's own subjects, and if none is installed.
    static func of<Tested: Subject>(_ subject: Tested.Type) -> TrapGuard? {
        #if hasFeature(Embedded)
        nil
        #else
        subject == MeshSubject.self || Reflection.isLibraryType(subject) ? nil : unsafe installed.first
        #endif
    }

    /// Calls a function, and returns the trap at which it was abandoned, if any.
    func trap(in body: () -> Void) -> Trap? { call(body) ? nil : lastTrap() }

    /// Replaces a value that an abandoned call was changing, without reading or releasing it.
    static func overwrite<Value>(_ value: inout Value, with replacement: Value) {
        unsafe withUnsafeMutablePointer(to: &value) { unsafe $0.initialize(to: replacement) }
    }
}
