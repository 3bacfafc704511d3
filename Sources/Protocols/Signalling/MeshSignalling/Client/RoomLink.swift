package import MeshCore

/// The link with which a peer joins a room, such as `https://hub.example/#room=demo&secret=…`.
///
/// The parameters are in the fragment, which a browser never sends to a server.
package struct RoomLink: Hashable, Sendable {
    /// Why a text is not a link.
    package struct Problem: Error, CustomStringConvertible {
        package let description: String
    }

    /// A parameter of the fragment.
    package struct Parameter: Hashable, Sendable {
        package var name: Bytes
        package var value: Bytes

        package init(name: Bytes, value: Bytes) {
            self.name = name
            self.value = value
        }
    }

    /// The address before the fragment.
    package var page: Bytes
    /// The WebSocket addresses of the hubs; by default that of the page's server.
    package var hubs: [Bytes]
    /// The room's name, which is its network at the hub.
    package var room: Bytes
    /// The 32 bytes that admit to a room without native nodes.
    package var secret: Bytes?
    /// The invitation of a native node.
    package var token: Bytes?
    /// Whether the peer enters the global network while it is alone in the room.
    package var allowsFallback: Bool = false
    /// The parameters that mean nothing to this type.
    package var others: [Parameter] = []

    package init(page: Bytes, room: Bytes) {
        self.page = page
        self.room = room
        hubs = Self.hub(of: page).map { [$0] } ?? []
    }

    package init(parsing text: Bytes) throws(Problem) {
        guard text.count <= 8_192 else { throw Problem(description: "the link is longer than 8,192 bytes") }
        let page = text.slice.prefix { $0 != UInt8(ascii: "#") }
        self.init(page: Bytes(Array(page)), room: Bytes())
        var named: [Bytes] = []
        for part in text.slice.dropFirst(page.count + 1).split(separator: UInt8(ascii: "&")) {
            let name = Bytes(Array(part.prefix { $0 != UInt8(ascii: "=") }))
            let value = Self.unescaped(Array(part.dropFirst(name.count + 1)))
            switch name {
            case "room": room = value
            case "token": token = value
            case "fallback": allowsFallback = value == "1"
            case "hub":
                guard value.hasPrefix("ws://") || value.hasPrefix("wss://"), Self.hub(of: value) != nil else {
                    throw Problem(description: "a hub in the link is not written as ws://HOST or wss://HOST")
                }
                named.append(value)
            case "secret":
                secret = Bytes(hexadecimal: value)
                guard secret?.count == 32 else {
                    throw Problem(description: "the link's secret is not 64 hexadecimal digits; copy the whole link")
                }
            case _: others.append(Parameter(name: name, value: value))
            }
        }
        if !named.isEmpty { hubs = named }
        guard !room.isEmpty else { throw Problem(description: "the link has no #room=NAME; copy the whole link") }
        guard room.count <= SignallingMessage.networkNameLimit else {
            throw Problem(description: "the room's name is longer than \(SignallingMessage.networkNameLimit) bytes")
        }
        guard !hubs.isEmpty else {
            throw Problem(
                description: "the link names no hub: begin it with http:// or https://, or add &hub=wss://HOST")
        }
    }

    /// The link as text, which parses to an equal value.
    package var text: Bytes {
        var parameters = [Parameter(name: "room", value: room)]
        if let secret { parameters.append(Parameter(name: "secret", value: secret.hexadecimalText)) }
        if let token { parameters.append(Parameter(name: "token", value: token)) }
        if hubs.count != 1 || hubs.first != Self.hub(of: page) {
            parameters += hubs.map { Parameter(name: "hub", value: $0) }
        }
        if allowsFallback { parameters.append(Parameter(name: "fallback", value: "1")) }
        var text = page.storage
        for (index, parameter) in (parameters + others).enumerated() {
            text.append(index == 0 ? UInt8(ascii: "#") : UInt8(ascii: "&"))
            text += parameter.name.slice
            text.append(UInt8(ascii: "="))
            text += Self.escaped(parameter.value)
        }
        return Bytes(text)
    }

    /// The hub at an address: the address itself for `ws` and `wss`, and the server's root for `http` and `https`.
    private static func hub(of page: Bytes) -> Bytes? {
        let schemes: [Bytes] = ["http://", "https://", "ws://", "wss://"]
        guard let index = schemes.firstIndex(where: { page.hasPrefix($0) }) else { return nil }
        let host = page.slice.dropFirst(schemes[index].count).prefix {
            $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: "?")
        }
        guard !host.isEmpty else { return nil }
        return index >= 2 ? page : Bytes(schemes[index + 2].storage + host)
    }

    private static func escaped(_ value: Bytes) -> [UInt8] {
        var text: [UInt8] = []
        for byte in value.slice {
            // Letters, and the characters from `-` to `:`, which include the digits.
            if (97...122).contains(byte | 32) || (45...58).contains(byte) || byte == UInt8(ascii: "_") {
                text.append(byte)
            } else {
                text += [UInt8(ascii: "%"), hexadecimalDigit(byte >> 4), hexadecimalDigit(byte & 15)]
            }
        }
        return text
    }

    private static func unescaped(_ text: [UInt8]) -> Bytes {
        var (bytes, index) = ([UInt8](), 0)
        while index < text.count {
            let isEscape = text[index] == UInt8(ascii: "%") && index + 2 < text.count
            let escaped = isEscape ? Bytes(hexadecimal: Bytes(text, in: index + 1..<index + 3)) : nil
            bytes.append(escaped?[0] ?? text[index])
            index += escaped == nil ? 1 : 3
        }
        return Bytes(bytes)
    }
}
