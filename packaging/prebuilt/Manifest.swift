// MARK: - Prebuilt libraries
//
// scripts/build/pack-harness appends this section to the manifest of a binary package. It replaces the targets of the
// harness with optimised libraries, if they are here and the compiler can read them.

/// True in Package@swift-6.3.swift, which SwiftPM prefers and which Git ignores like the libraries.
///
/// SwiftPM caches a manifest's result by its text, so one manifest that looks for the libraries would go stale.
let hasPrebuilt: Bool = "@PRESENT@" == "yes"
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
    } else if !hasPrebuilt {
        "its prebuilt libraries are missing, as in any clone. \"mesh new\" writes a Vendor/mesh that has them"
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
    // SwiftPM passes a flag for Apple's frameworks, and puts the archive after the static libraries that it needs.
    let linking: LinkerSetting = .unsafeFlags(["-Xclang-linker", "-Wno-unused-command-line-argument", "-use-ld=lld"])
    let replacements: [Target] = [
        .binaryTarget(name: "MeshPrebuilt", path: "Prebuilt/Mesh.artifactbundle"),
        .target(
            name: "MeshPrebuiltImports", path: "Prebuilt/Imports", linkerSettings: [linking],
            plugins: ["MeshSourceCheck"]),
        .plugin(name: "MeshSourceCheck", capability: .buildTool(), path: "Prebuilt/SourceCheck"),
    ]
    package.targets = compiled + replacements
}
