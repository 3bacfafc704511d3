import Foundation

extension PageResponse {
    /// Responds with the requested file from a folder.
    static func file(_ request: PageRequest, in folder: URL) -> PageResponse {
        if let error = error(ofReading: request) { return error }
        guard let file = file(request.target, in: folder), let content = try? Data(contentsOf: file) else {
            return notFound
        }
        return PageResponse([UInt8](content), of: file.path)
    }

    /// The error response for a method other than GET or HEAD; `nil` for those two.
    static func error(ofReading request: PageRequest) -> PageResponse? {
        guard request.method != "GET", request.method != "HEAD" else { return nil }
        return error("405 Method Not Allowed", "only GET and HEAD are allowed", extraHeaders: "Allow: GET, HEAD\r\n")
    }

    /// Resolves a request target to a file, unless it lies outside the folder.
    private static func file(_ target: String, in folder: URL) -> URL? {
        let path = target.prefix { $0 != "?" && $0 != "#" }
        guard path.hasPrefix("/"), let plain = String(path).removingPercentEncoding, !plain.contains("\0") else {
            return nil
        }
        var file = folder
        for part in plain.split(separator: "/") {
            guard part != "..", part != "." else { return nil }
            file.appendPathComponent(String(part))
        }
        if plain.hasSuffix("/") { file.appendPathComponent("index.html") }
        file.resolveSymlinksInPath()
        return file.path.hasPrefix(folder.path + "/") ? file : nil
    }
}
