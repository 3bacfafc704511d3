import Foundation

extension NewSubcommand {
    /// Where a new package gets the libraries of mesh.
    enum Dependency {
        /// A copy of the installed sources inside the package, which survives an upgrade or removal of mesh.
        case vendored(from: String)
        /// A checkout on this machine, by its absolute path.
        case checkout(String)
        case branch(String, url: String)
        case commit(String, url: String)

        /// The folder of the vendored copy, relative to the new package.
        static let vendorFolder = "Vendor/mesh"

        /// - Throws: `UsageError` if the options conflict, or there are no sources to depend on.
        init(_ arguments: Arguments) throws {
            let (branch, commit) = (arguments.value("--branch"), arguments.value("--commit"))
            guard let url = arguments.value("--url") else {
                guard branch == nil, commit == nil else {
                    throw UsageError("--branch and --commit need --url", hint: "add the URL of your clone of mesh")
                }
                self = try Self.local(arguments.value("--path"))
                return
            }
            guard arguments.value("--path") == nil else { throw UsageError("--path and --url are mutually exclusive") }
            guard branch == nil || commit == nil else {
                throw UsageError("--branch and --commit are mutually exclusive")
            }
            // A version requirement would need a tag, which a clone may not have.
            if branch == nil, let commit = commit ?? Self.installedCommit {
                self = .commit(commit, url: url)
            } else {
                self = .branch(branch ?? "main", url: url)
            }
        }

        /// Tells the user what the package depends on.
        var note: String {
            switch self {
            case .vendored: "\(Self.vendorFolder) is a copy of the libraries of mesh; commit it with the package."
            case .checkout(let folder):
                "It depends on \(folder). Other machines, such as CI runners, need \"mesh new --url\"."
            case .branch(let name, let url): "It depends on the branch \(name) of \(url)."
            case .commit(let hash, let url): "It depends on the commit \(hash) of \(url)."
            }
        }

        /// Replaces the template's dependency, the vendored copy, with this one in a string.
        func substituted(_ text: String) -> String {
            text.replacing(Self.vendored(from: "").declaration, with: declaration)
                .replacing("package: \"mesh\"", with: "package: \(Self.quoted(packageName))")
        }

        /// The arguments of `.package` that say where it is.
        private var declaration: String {
            switch self {
            case .vendored: "name: \"mesh\", path: \(Self.quoted(Self.vendorFolder))"
            case .checkout(let folder): "name: \"mesh\", path: \(Self.quoted(folder))"
            case .branch(let name, let url): "url: \(Self.quoted(url)), branch: \(Self.quoted(name))"
            case .commit(let hash, let url): "url: \(Self.quoted(url)), revision: \(Self.quoted(hash))"
            }
        }

        /// The name by which products refer to the package; SwiftPM derives it from the last component of a URL.
        private var packageName: String {
            switch self {
            case .vendored, .checkout: return "mesh"
            case .branch(_, let url), .commit(_, let url):
                let last = PathName(url).name
                return last.hasSuffix(".git") ? String(last.dropLast(4)) : last
            }
        }

        /// The folder in which a binary package installs the sources.
        private static var installedFolder: String? {
            Platform.executable?.deletingLastPathComponent().deletingLastPathComponent()
                .appendingPathComponent("share/mesh").path
        }

        /// The commit that `scripts/package` built this installation from.
        private static var installedCommit: String? {
            guard let installedFolder, let bytes = try? Files.bytes("\(installedFolder)/COMMIT") else { return nil }
            return String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace).first.map(String.init)
        }

        /// The checkout at `path`, or else the installed sources, or else the checkout that built this command.
        private static func local(_ path: String?) throws -> Self {
            if path == nil, let installedFolder, hasSources(installedFolder) { return .vendored(from: installedFolder) }
            let program = Platform.executable?.path ?? ""
            let builder = program.range(of: "/.build/", options: .backwards).map { String(program[..<$0.lowerBound]) }
            guard let folder = path ?? builder else {
                throw UsageError(
                    "this mesh was installed without its sources", hint: "add --path FOLDER or --url URL to name them")
            }
            guard hasSources(folder) else {
                throw UsageError(
                    "\(folder) is not a mesh checkout", hint: "it needs Package.swift and Sources/MeshCore")
            }
            return .checkout(URL(fileURLWithPath: folder).standardizedFileURL.path)
        }

        private static func hasSources(_ folder: String) -> Bool {
            Files.exists("\(folder)/Package.swift") && Files.exists("\(folder)/Sources/MeshCore")
        }

        private static func quoted(_ text: String) -> String {
            "\"\(text.replacing("\\", with: "\\\\").replacing("\"", with: "\\\""))\""
        }
    }
}
