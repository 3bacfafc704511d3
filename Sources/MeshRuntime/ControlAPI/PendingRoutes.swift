import MeshCore

protocol PendingRoutes {}
extension ControlHandler: PendingRoutes {
    func isFollowing(_ request: HTTPRequest) -> Bool { request.has("follow") }
}
extension HTTPRequest {
    static func fields(_ text: ArraySlice<UInt8>) -> [(name: [UInt8], value: [UInt8]?)] {
        (try? fields(text, limit: 32 << 10)) ?? []
    }
}
extension PendingRoutes {
    func channels(_ request: HTTPRequest) -> KeySubscription? { nil }
    static var nodeRoutes: [Route] { [] }
    static var backupRoutes: [Route] { [] }
    static var channelRoutes: [Route] {
        let options = ["health", "members", "pause", "resume", "keys", "follow", "held="]
        return ["GET /channels", "GET /channels/R...", "POST /channels/R...", "PATCH /channels/R..."].map {
            Route($0, options: options, body: .any) { handler, request in
                let inner = ControlHandler(mesh: handler.mesh, build: handler.build) {
                    if $0?.isOpenEnded != true { handler.reply($0) }
                }
                guard let subscription = inner.channels(request) else { return }
                let body = SubscriptionBody(mesh: handler.mesh, subscription: subscription) { $0.takeLine() }
                handler.reply(HTTPResponse(source: body, contentType: HTTPResponse.lines))
            }
        }
    }
}
