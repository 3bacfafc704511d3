// swift-tools-version: 6.2
import PackageDescription

/// A user's package, written against commit 544575bd.
///
/// It must build unchanged with every later commit, and print the same. Deprecation warnings are allowed.
let package = Package(
    name: "user-of-544575bd",
    dependencies: [.package(name: "mesh", path: "../../..")],
    targets: [
        .executableTarget(
            name: "user-of-544575bd",
            dependencies: [
                .product(name: "MeshCore", package: "mesh"),
                .product(name: "MeshCodable", package: "mesh"),
                .product(name: "ProtocolKit", package: "mesh"),
                .product(name: "HistoryCheckers", package: "mesh"),
                .product(name: "MeshRuntime", package: "mesh"),
                .product(name: "MeshCommand", package: "mesh"),
            ],
            // Compile time matters here, speed does not.
            swiftSettings: [.unsafeFlags(["-Onone"], .when(configuration: .release))])
    ]
)
