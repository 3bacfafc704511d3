import Glibc
import MeshHTTP

/// The pages and the JavaScript library that the hub serves.
struct StaticFiles {
    /// The folders to search, in order, each with the path under which it appears.
    private let mounts: [(prefix: String, folder: String)]

    private static let types: [Substring: String] = [
        "html": "text/html; charset=utf-8", "js": "text/javascript", "mjs": "text/javascript", "css": "text/css",
        "wasm": "application/wasm", "json": "application/json", "map": "application/json", "svg": "image/svg+xml",
        "png": "image/png", "jpg": "image/jpeg", "jpeg": "image/jpeg", "webp": "image/webp", "ico": "image/x-icon",
        "woff2": "font/woff2", "txt": "text/plain; charset=utf-8", "ts": "text/plain; charset=utf-8",
    ]

    /// Looks in the user's folders first, then in the package or the source tree to which the program belongs.
    init(preferring folders: [String]) {
        let parts = (System.realPath("/proc/self/exe") ?? "").split(separator: "/").dropLast()
        var root = "/" + parts.dropLast().joined(separator: "/") + "/share/mesh"
        var built = root + "/library"
        if System.attributes(of: root, type: S_IFDIR) == nil, let build = parts.lastIndex(of: ".build") {
            root = "/" + parts[..<build].joined(separator: "/")
            built = root + "/.build/library"
        }
        mounts =
            folders.map { ("/", $0) }
            + [("/library/", built), ("/library/", root + "/web/library"), ("/", root + "/web/hub")]
    }

    /// Why the printed link would not work; `nil` if it would.
    var problem: String? {
        guard find("/index.html") != nil, find("/library/index.js") != nil else {
            return "the demo and the library are not installed beside mesh-hub; signalling works without them"
        }
        return find("/library/room.wasm") == nil
            ? "the link needs the library's core: run scripts/build/build-browser" : nil
    }

    func response(to head: RequestHead, path bytes: [UInt8]) throws(RequestError) -> Response {
        var path = String(decoding: bytes, as: UTF8.self)
        if path.hasSuffix("/") { path += "index.html" }
        // Checked on bytes, because a combining mark would hide a dot from a comparison of characters.
        let isHidden = bytes.split(separator: UInt8(ascii: "/")).contains { $0.first == UInt8(ascii: ".") }
        guard !isHidden, !bytes.contains(0), var file = find(path) else {
            throw RequestError(status: 404, "this is a Mesh hub, which has no such file; see /health")
        }
        var fields = ["Vary: Accept-Encoding"]
        if head.accepts(coding: "gzip"), let packed = System.attributes(of: file.path + ".gz", type: S_IFREG),
            packed.st_mtim.tv_sec >= file.attributes.st_mtim.tv_sec
        {
            file = (file.path + ".gz", packed)
            fields.append("Content-Encoding: gzip")
        }
        let (time, size) = (file.attributes.st_mtim, file.attributes.st_size)
        let tag = "\"\(time.tv_sec).\(time.tv_nsec)-\(size)\""
        fields.append("ETag: \(tag)")
        let type = path.split(separator: ".").last.flatMap { Self.types[$0] } ?? "application/octet-stream"
        if try head.hasCached(tag: tag) { return Response(status: 304, type: type, fields: fields, body: []) }
        guard let body = try? System.contents(of: file.path) else {
            throw RequestError(status: 403, "the file is unreadable, or larger than 32 MiB")
        }
        return Response(type: type, fields: fields, body: body)
    }

    private func find(_ path: String) -> (path: String, attributes: stat)? {
        for (prefix, folder) in mounts where path.hasPrefix(prefix) {
            let file = folder + "/" + path.dropFirst(prefix.count)
            if let attributes = System.attributes(of: file, type: S_IFREG) { return (file, attributes) }
        }
        return nil
    }
}
