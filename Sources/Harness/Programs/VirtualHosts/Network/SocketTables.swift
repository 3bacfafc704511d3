/// The files under `/proc/net` from which `ss`, `netstat` and `lsof` learn of sockets.
extension Tracer {
    private struct Row {
        let local: Endpoint
        let remote: Endpoint?
        let state: ListedState
        let socket: Socket?
        var queues: (send: Int, receive: Int) = (0, 0)
    }

    /// Returns `nil` for a file that lists no sockets.
    func socketTable(_ name: String, real: @autoclosure () -> [UInt8]) -> String? {
        switch name {
        case "tcp", "tcp6", "udp", "udp6":
            return internetTable(isStream: name.hasPrefix("tcp"), inIPv6: name.last == "6")
        case "unix": return unixTable(real().text)
        case "raw", "raw6", "icmp", "icmp6", "udplite", "udplite6", "packet", "netlink":
            return real().prefix { $0 != 10 }.map { String(UnicodeScalar($0)) }.joined() + "\n"
        case _: return nil
        }
    }

    private func internetTable(isStream: Bool, inIPv6: Bool) -> String {
        serviceFiles()
        var rows: [Row] = network.ports.allSockets.compactMap { socket in
            guard socket.isStream == isStream, socket.isIPv6 == inIPv6, let local = socket.local else { return nil }
            guard isStream else {
                return Row(
                    local: local, remote: socket.remote, state: socket.remote == nil ? .closed : .established,
                    socket: socket)
            }
            return socket.backlog.map {
                Row(local: local, remote: nil, state: .listening, socket: socket, queues: (0, $0.count))
            }
        }
        for link in isStream ? network.allLinks + network.ports.lingeringLinks(at: now) : [] where link.isIPv6 == inIPv6
        {
            let (header, queues) = (link.tcp.header, (link.tcp.unacknowledgedCount, link.tcp.inbound.count))
            rows.append(
                Row(
                    local: header.source, remote: header.destination, state: ListedState(of: link.tcp),
                    socket: link.socket, queues: queues))
        }
        let user: Int = system(.geteuid)
        let lines: [String] = rows.enumerated().map { index, row in
            let ends: [String] = [row.local, row.remote].map { Self.text(of: $0, inIPv6: inIPv6) }
            let queues: [String] = [row.queues.send, row.queues.receive].map { Self.digits($0, 8) }
            let inode: Int = row.socket?.id.map { identities.visible($0).inode } ?? 0
            return "\(String(repeating: " ", count: max(4 - "\(index)".count, 0)))\(index): \(ends[0]) \(ends[1]) "
                + "\(Self.digits(row.state.rawValue, 2)) \(queues[0]):\(queues[1])"
                + " 00:00000000 00000000 \(user) 0 \(inode) 1 0000000000000000"
                + (isStream ? " 100 0 0 10 0\n" : " 0\n")
        }
        return "  sl  local_address \(inIPv6 ? "remote_address" : "rem_address")   st tx_queue rx_queue tr tm->when "
            + "retrnsmt   uid  timeout inode\(isStream ? "" : " ref pointer drops")\n" + lines.joined()
    }

    /// Leaves out the pairs of the virtual files, and gives the others the numbers and an order that repeat.
    private func unixTable(_ real: String) -> String {
        let (lines, inodeField) = (real.split(separator: "\n"), 6)
        var rows: [(inode: Int, fields: [Substring])] = []
        for fields in lines.dropFirst().map({ $0.split(separator: " ") }) where fields.count > inodeField {
            guard let inode = Int(fields[inodeField]), inode != 0, !files.contains(inode: inode),
                fields.last?.hasPrefix("@" + VirtualFiles.namePrefix) != true
            else { continue }
            rows.append((inode, fields))
        }
        // A host stays on one core, which numbers its sockets in ascending order.
        return
            (lines.prefix(1).map(String.init)
            + rows.sorted { $0.inode < $1.inode }.map { inode, fields in
                let visible: Int = identities.visible(FileID(device: identities.socketDevice, inode: inode)).inode
                let middle: [String] = fields[2..<inodeField].map(String.init)
                return
                    (["0000000000000000:", "00000002"] + middle + ["\(visible)"]
                    + fields[(inodeField + 1)...].map(String.init))
                    .joined(separator: " ")
            }).map { $0 + "\n" }.joined()
    }

    /// The kernel prints each four bytes of an address as a little-endian number.
    private static func text(of endpoint: Endpoint?, inIPv6: Bool) -> String {
        let bytes: [UInt8] = endpoint?.addressBytes(inIPv6: inIPv6) ?? [UInt8](zeros: inIPv6 ? 16 : 4)
        let words: [String] = stride(from: 0, to: bytes.count, by: 4).map { digits(bytes.field(at: $0, size: 4), 8) }
        return words.joined() + ":" + digits(endpoint?.port ?? 0, 4)
    }

    private static func digits(_ number: Int, _ count: Int) -> String {
        String(String(1 << (4 * count) | number, radix: 16, uppercase: true).suffix(count))
    }
}
