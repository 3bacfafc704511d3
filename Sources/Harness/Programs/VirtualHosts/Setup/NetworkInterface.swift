/// Gives a host the real interfaces `lo` and `eth0`, for programs that look for their address; no packet uses them.
enum NetworkInterface {
    static let loopbackIndex: Int = 1

    private static let name: String = "eth0"
    /// The drivers of an interface that needs no other, and whose state does not change in real time.
    private static let kinds: [String] = ["dummy", "ifb"]
    private static let prefixLengths: (ipv4: Int, ipv6: Int) = (8, 64)

    /// The messages and attributes of `rtnetlink`.
    private static let newLink: Int = 16, newAddress: Int = 20, newRoute: Int = 24
    private static let hardwareAddress: Int = 1, linkName: Int = 3, linkInformation: Int = 18, linkKind: Int = 1
    private static let localAddress: Int = 2, broadcastAddress: Int = 4, routeInterface: Int = 4

    /// Returns the index of the interface that has the address, which is `lo` if the kernel can make no other.
    static func add(address: Int) -> Int {
        guard let routing = Descriptor(system(.socket, SocketKind.netlink, SocketKind.raw, SocketKind.routing)) else {
            return loopbackIndex
        }
        // Otherwise the kernel would invent an address, and ask the network about it in real time.
        for (setting, value) in [("addr_gen_mode", "1"), ("accept_dad", "0"), ("accept_ra", "0")] {
            Path("/proc/sys/net/ipv6/conf/default/\(setting)").write(value)
        }
        let (own, own6) = (Endpoint(address: address, port: 0), Endpoint(address: address, port: 0, isIPv6: true))
        let bytes: [UInt8] = own.addressBytes(inIPv6: false)
        let link: [UInt8] = attribute(linkName, Array(name.utf8) + [0]) + attribute(hardwareAddress, [2, 0] + bytes)
        request(newLink, upLink(loopbackIndex), routing)
        let isMade: Bool = kinds.contains { kind in
            request(
                newLink, upLink(0) + link + attribute(linkInformation, attribute(linkKind, Array(kind.utf8))), routing)
        }
        let index: Int = isMade ? self.index(of: name, routing) : loopbackIndex
        func add(_ family: Int, _ prefixLength: Int, _ attributes: [UInt8]) {
            let skipsDetection: Int = 2
            let head: Int = family | prefixLength << 8 | skipsDetection << 16 | index << 32
            request(newAddress, [UInt8](words: [head]) + attributes, routing)
        }
        let broadcast: [UInt8] = attribute(broadcastAddress, [bytes[0], 255, 255, 255])
        add(SocketKind.internet, prefixLengths.ipv4, attribute(localAddress, bytes) + broadcast)
        add(SocketKind.internet6, prefixLengths.ipv6, attribute(localAddress, own6.addressBytes(inIPv6: true)))
        // Some programs advertise the interface of the default route.
        let (mainTable, isStatic, onLink, unicast): (UInt8, UInt8, UInt8, UInt8) = (254, 4, 253, 1)
        let route: [UInt8] = [UInt8](SocketKind.internet, size: 4) + [mainTable, isStatic, onLink, unicast, 0, 0, 0, 0]
        request(newRoute, route + attribute(routeInterface, [UInt8](index, size: 4)), routing)
        return index
    }

    /// An `ifinfomsg` that sets the flag `IFF_UP`.
    private static func upLink(_ index: Int) -> [UInt8] { [UInt8](words: [index << 32, 1 | 1 << 32]) }

    private static func index(of name: String, _ socket: Descriptor) -> Int {
        let query: Buffer = Buffer(Array(name.utf8) + [UInt8](zeros: InterfaceRequest.byteCount - name.utf8.count))
        guard system(.ioctl, socket, InterfaceRequest.getIndex, query) == 0 else { return loopbackIndex }
        return query[InterfaceRequest.nameSize / 8].int32
    }

    private static func attribute(_ kind: Int, _ data: [UInt8]) -> [UInt8] {
        [UInt8]((4 + data.count) | kind << 16, size: 4) + data + [UInt8](zeros: -data.count & 3)
    }

    @discardableResult
    private static func request(_ kind: Int, _ body: [UInt8], _ socket: Descriptor) -> Bool {
        let (headerSize, isRequest, wantsAnswer, creates) = (16, 1, 4, 0x400)
        let flags: Int = isRequest | wantsAnswer | creates
        socket.send([UInt8](words: [(headerSize + body.count) | kind << 32 | flags << 48, 0]) + body)
        let answer: [UInt8] = socket.receive(count: Page.size).bytes
        return answer.count > headerSize && answer.field(at: headerSize, size: 4) == 0
    }
}
