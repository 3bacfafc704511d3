/// The versions of the messages between nodes.
///
/// A greeting names the highest version of its build, and a link uses the highest that both sides know. By
/// ``NetworkMessage/wire`` the runtime and the simulator decide alike which messages pass.
public enum WireVersion {
    /// The version of commit c5b3f83, which has the messages of ``MeshNode``.
    public static var released: UInt64 { 1 }
    /// The first version with messages of channels and of a program, and with ``Plumtree/Comparison``.
    public static var own: UInt64 { 2 }
    /// The highest version of this build.
    public static var newest: UInt64 { 2 }
}
