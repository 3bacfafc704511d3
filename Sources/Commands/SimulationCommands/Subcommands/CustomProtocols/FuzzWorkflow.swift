import MeshPages

/// The GitHub workflow that `mesh new` writes, which is `deploy/github/fuzz.yml` with the project's subject.
struct FuzzWorkflow {
    static let path: String = ".github/workflows/fuzz.yml"

    private let text: String

    /// The workflow for an unmodified program, which builds mesh from a clone.
    init(program name: PackageName) { text = Self.template(subject: "\(name.word).mesh") }

    /// The workflow for a Swift package, which builds the package's executable and starts no other program.
    init(package name: PackageName) {
        let stepsThatBuildMesh = /[ ]+# A cache entry never changes(?s:.*?)release\/mesh mesh\n/
        let valuesThatLocateMesh = /[ ]+#.*\n +MESH_\w+:.*\n/
        let stepForPrograms = /[ ]+- name: .*\n +run: sudo sysctl .*\n/
        text = Self.template(subject: "--profile \(name.word)")
            .replacing(stepsThatBuildMesh, with: name.substituted(Self.file("build-package.yml")))
            .replacing(valuesThatLocateMesh, with: "")
            .replacing(stepForPrograms, with: "")
    }

    func write(into folder: String) throws {
        let path = "\(folder)/\(Self.path)"
        try Files.makeFolder(PathName(path).openFolder)
        try Files.write(Array(text.utf8), to: path)
    }

    private static func template(subject: String) -> String {
        file("fuzz.yml").replacing("SUBJECT: --profile all", with: "SUBJECT: \(subject)")
    }

    private static func file(_ path: String) -> String {
        guard let file = PageFiles.files("workflow").first(where: { $0.path == path }) else {
            fatalError("CPages lacks workflow/\(path)")
        }
        return file.text
    }
}
