// swift-tools-version: 6.3
import PackageDescription

let package = Package(
    name: "starter",
    platforms: [.macOS(.v26)],
    dependencies: [.package(name: "mesh", path: "Vendor/mesh", traits: ["Optimized"])],
    targets: [
        .executableTarget(
            name: "starter",
            dependencies: [
                .product(name: "MeshHarness", package: "mesh"),
                .product(name: "MeshCore", package: "mesh"),
            ],
            // Simulates at full speed in debug builds too. Remove this to step through the code in a debugger.
            swiftSettings: [.unsafeFlags(["-O"])]),
        .testTarget(
            name: "starterTests", dependencies: ["starter", .product(name: "MeshTesting", package: "mesh")]),
    ]
)
