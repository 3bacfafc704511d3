import CLinux

/// The process that started this one.
public enum ParentProcess {
    /// Makes the kernel kill this process, even if it is stopped, when the thread that spawned it exits.
    public static func exitWithParent() { _ = mesh_end_with_parent() }
}
