/// Why WebRTC cannot be used, or why a description, a candidate or a server's address is unusable.
package struct WebRTCError: Error, Hashable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}
