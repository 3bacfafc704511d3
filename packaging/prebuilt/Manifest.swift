// MARK: - Prebuilt libraries
//
// scripts/build/pack-harness appends this section to the manifest of a binary package. It replaces the targets of the
// harness with optimised libraries, if they are here and the compiler can read them.

/// The libraries; their name is a hash of the sources, so those of another version are never used.
let prebuiltFolder: String = "Prebuilt/@SOURCES@"
let prebuiltModules: [String] = "@MODULES@".split(separator: " ").map(String.init)
let prebuiltCompiler: String = "@COMPILER@"
let prebuiltTriple: String = "@TRIPLE@"
/// The other targets use `package` declarations of these modules, which only a package of the same name may.
let prebuiltPackageName: String = "@PACKAGE@"

/// The first line of a file that satisfies a condition.
func firstLine(of path: String, where condition: (String) -> Bool) -> String? {
    guard let file = fopen(path, "r") else { return nil }
    defer { fclose(file) }
    var buffer = [CChar](repeating: 0, count: Int(PATH_MAX) * 2)
    while fgets(&buffer, Int32(buffer.count), file) != nil {
        let line = String(decoding: buffer.prefix { $0 != 0 && $0 != 10 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
        if condition(line) { return line }
    }
    return nil
}

/// The compiler that runs this manifest, as its standard library names it; `nil` for another system or processor.
func currentCompiler() -> String? {
    let (library, label) = ("/libswiftCore.so", "// swift-compiler-version: ")
    guard let mapping = firstLine(of: "/proc/self/maps", where: { $0.hasSuffix(library) }) else { return nil }
    let folder = mapping.drop { $0 != "/" }.dropLast(library.count)
    return firstLine(of: "\(folder)/Swift.swiftmodule/\(prebuiltTriple).swiftinterface") { $0.hasPrefix(label) }
        .map { String($0.dropFirst(label.count)) }
}

/// The targets that take the place of these; C targets are always compiled, which takes a moment.
@MainActor func replacing(_ names: [String], in targets: [Target]) -> [String] {
    let replaced = names.flatMap { name -> [String] in
        guard prebuiltModules.contains(name), let target = targets.first(where: { $0.name == name }) else {
            return [name]
        }
        return ["MeshPrebuilt", "MeshPrebuiltImports"] + replacing(target.dependencyNames, in: targets)
    }
    return Set(replaced).sorted()
}

let obstacle: String? =
    if currentCompiler() != prebuiltCompiler {
        "its prebuilt libraries need \(prebuiltCompiler) for \(prebuiltTriple), and this is "
            + (currentCompiler() ?? "another platform")
    } else if !exists("\(Context.packageDirectory)/\(prebuiltFolder)") {
        "\(prebuiltFolder) is missing, as in any clone; \"mesh new\" of the same version writes it"
    } else {
        nil
    }

if let obstacle {
    print("Mesh is built from source, which takes minutes: \(obstacle).")
} else {
    let targets = package.targets
    // The executables are installed already, and SwiftPM would build them as possible tools of the plugin.
    package.products = package.products.compactMap { product in
        (product as? Product.Library).map { .library(name: $0.name, targets: replacing($0.targets, in: targets)) }
    }
    let compiled = targets.filter { !prebuiltModules.contains($0.name) && $0.type != .executable }.map { target in
        guard let settings = target.swiftSettings else { return target }
        return Target.target(
            name: target.name, dependencies: replacing(target.dependencyNames, in: targets).map { .byName(name: $0) },
            path: target.path, packageAccess: false,
            swiftSettings: settings + [.unsafeFlags(["-package-name", prebuiltPackageName])])
    }
    // SwiftPM passes a flag for Apple's frameworks when it links a binary target.
    let quiet: LinkerSetting = .unsafeFlags(["-Xclang-linker", "-Wno-unused-command-line-argument"])
    let replacements: [Target] = [
        .binaryTarget(name: "MeshPrebuilt", path: "\(prebuiltFolder)/Mesh.artifactbundle"),
        .target(
            name: "MeshPrebuiltImports", path: "\(prebuiltFolder)/Imports", linkerSettings: [quiet],
            plugins: ["MeshSourceCheck"]),
        .plugin(name: "MeshSourceCheck", capability: .buildTool(), path: "\(prebuiltFolder)/SourceCheck"),
    ]
    package.targets = compiled + replacements
}
