// swift-tools-version: 6.2
import PackageDescription

/// A user's package, written against commit cc8c436f.
///
/// It must build unchanged with every later commit, and print the same. Deprecation warnings are allowed.
let package = Package(
    name: "user-of-cc8c436f",
    dependencies: [.package(name: "mesh", path: "../../..")],
    targets: [
        .executableTarget(
            name: "user-of-cc8c436f",
            dependencies: [
                .product(name: "MeshHarness", package: "mesh"),
                .product(name: "MeshRuntime", package: "mesh"),
            ],
            // Compile time matters here, speed does not.
            swiftSettings: [.unsafeFlags(["-Onone"], .when(configuration: .release))])
    ]
)
