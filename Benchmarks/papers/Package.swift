// swift-tools-version: 6.3
import PackageDescription

let package = Package(
    name: "mesh-papers",
    platforms: [.macOS(.v26)],
    dependencies: [.package(name: "mesh", path: "../..")],
    targets: [.executableTarget(name: "papers", dependencies: [.product(name: "MeshHarness", package: "mesh")])]
)
