import MeshCommand

/// The `mesh` executable: the command-line tool with only the built-in protocols.
@main
enum Mesh {
    static func main() { MeshCommand.main() }
}
