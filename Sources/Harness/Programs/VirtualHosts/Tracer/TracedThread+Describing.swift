extension TracedThread {
    /// The pending call with the names of its arguments, flags and files: `fsync(descriptor=3<data/log>)`.
    ///
    /// Addresses and inode numbers are left out, because the calls of two runs are compared.
    var callText: String {
        guard let call = call.number else { return "call \(self[.callNumber])" }
        let arguments: [String] = call.parameters.compactMap { name in text(of: name, in: call).map { "\(name)=\($0)" }
        }
        return "\(call)(\(arguments.joined(separator: ", ")))"
    }

    /// A result, or the name of an error.
    static func text(ofResult result: Int) -> String {
        result < 0 ? ConstantNames.errors.text(of: -result) : "\(result)"
    }

    private func text(of name: Parameter, in call: SystemCall) -> String? {
        let value: Int = self[name]
        if let names = ConstantNames.of(name, in: call) { return names.text(of: value.int32) }
        switch name {
        case .descriptor, .source, .directory, .newDirectory:
            guard value.int32 != OpenFlag.workingDirectory else { return nil }
            return "\(value.int32)" + (fileName(of: value).map { "<\($0)>" } ?? "")
        case .path, .newPath, .target: return readPath(value).bytes.text.debugDescription
        case .mode: return has(.flags) && !self[.flags].has(OpenFlag.create) ? nil : "0" + String(value.int32, radix: 8)
        case .option: return SocketOption.name(of: socketOption)
        case .count, .offset: return "\(value)"
        case .value, .backlog, .process, .thread, .identifier, .seconds, .milliseconds, .kind, .operation, .flags:
            return "\(value.int32)"
        case .address where [.bind, .connect, .sendto].contains(call):
            return Endpoint(socketAddress: read(value, min(self[.addressLength].int32, Endpoint.longestAddress)))?.text
        case .timeout where call != .futex || [.wait, .waitWithBits].contains(futexOperation):
            return read(value, Time.byteCount).time(unit: call == .select ? Time.microsecond : 1).map { "\($0)ns" }
        case _: return nil
        }
    }

    private func fileName(of number: Int) -> String? {
        guard let file = descriptor(number), file.status?.linkCount != 0 else { return nil }
        let path = withExtendedLifetime(file) { file.path.target }
        return path.isAbsolute ? path.shortText : nil
    }
}
