package import MeshCore

/// What a host did in one step.
package struct HostResponse: Sendable {
    package var events: [HostEvent] = []
    /// The time of its next step; `nil` if only an action can wake it.
    package var wakeTime: Int?
    /// The fingerprint of all calls so far, with their times and what they wrote.
    package var digest: UInt64 = 0
    /// How many processes are left after the step.
    package var processCount: Int = 0
    /// Whether a thread has computed for a second without a call, and nothing on the host could end its loop.
    package var mayHang: Bool = false
    var damage: [DiskDamage] = []

    package init(events: [HostEvent] = [], wakeTime: Int? = nil, digest: UInt64 = 0) {
        self.events = events
        self.wakeTime = wakeTime
        self.digest = digest
    }
}

/// Something that a host reports.
package enum HostEvent: Sendable {
    package enum Stream: UInt8, Sendable, CaseIterable {
        case output, error, assertions
    }

    case packet(Packet)
    /// A command, or a child of it, wrote these bytes.
    case output(Int, Stream, [UInt8])
    /// A command ended; a status above 128 stands for a signal, as in a shell.
    case exited(Int, status: Int)
    /// The only process of the host ended, and was not a command itself.
    case lastProcessExited(String, status: Int)
    /// A thread waits for ``HostAction/completeSync(_:)``.
    case sync(Int)
    case fault(StorageFault)
    /// The fault has had its first effect on this host.
    case transferFault(TransferFault)
    case needsInput
    /// A process died of a signal such as `SIGSEGV`.
    case crashed(String, isAbort: Bool)
    /// A program did something that is not simulated, and may differ between runs.
    case leak(String)
    /// A call of a program, if ``HostConditions/reportsCalls``.
    case call(String)
    /// The host cannot continue, for this reason.
    case failed(String)
    /// A call on the disk; the path is relative to the disk's folder, and is the old one for a rename.
    case diskCall(DiskCall, path: String)
    /// The last event of a step that has ended at a call. The next step continues there, after its actions.
    case stopped(DiskCall, path: String, isBefore: Bool)
    /// The name of the process that ``HostAction/killProcess(_:)`` kills; `nil` if none matches.
    case killed(String?)
    /// The byte that ``HostAction/corruptFile(_:)`` has changed; the path is `nil` if no matching file has data.
    case corrupted(path: String?, offset: Int)
    case threads(ThreadEvent)
    /// A program uses a file of the machine, if ``HostConditions/reportsInputs``; a newer one may be its own.
    case reads(path: String, isOld: Bool)
    /// The same for a name that a program on a host without a disk merely looks up.
    case looksUp(path: String)
    /// A program could not change a file, because no overlay can make that private.
    case cannotChange(path: String)
    /// A program on a host with a disk has opened a file that was edited after the first host had started.
    case findsEdited(path: String)
}

extension HostResponse: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.items(events) { $1.encode(into: &$0) }
        writer.integer(wakeTime ?? -1)
        writer.fixed64(digest)
        writer.integer(processCount)
        writer.flag(mayHang)
        writer.items(damage) { $1.encode(into: &$0) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        for _ in 0..<(try reader.integer()) { events.append(try HostEvent(from: &reader)) }
        let time = try reader.integer()
        wakeTime = time < 0 ? nil : time
        digest = try reader.fixed64()
        (processCount, mayHang) = try (reader.integer(), reader.flag())
        for _ in 0..<(try reader.integer()) { damage.append(try DiskDamage(from: &reader)) }
    }
}

extension HostEvent: WireCodable {
    package func encode(into writer: inout WireWriter) {
        switch self {
        case .packet(let packet):
            writer.byte(0)
            packet.encode(into: &writer)
        case .output(let command, let stream, let bytes):
            writer.tag(1, command)
            writer.byte(stream.rawValue)
            writer.bytes(Bytes(bytes))
        case .exited(let command, let status):
            writer.tag(2, command)
            writer.integer(status)
        case .sync(let number): writer.tag(3, number)
        case .fault(let fault):
            writer.byte(4)
            writer.byte(fault.rawValue)
        case .transferFault(let fault):
            writer.byte(11)
            writer.byte(fault.rawValue)
        case .needsInput: writer.byte(5)
        case .crashed(let text, let isAbort):
            writer.tag(6, text: text)
            writer.byte(isAbort ? 1 : 0)
        case .leak(let text): writer.tag(7, text: text)
        case .call(let text): writer.tag(8, text: text)
        case .lastProcessExited(let name, let status):
            writer.tag(10, text: name)
            writer.integer(status)
        case .failed(let text): writer.tag(9, text: text)
        case .diskCall(let call, let path):
            writer.byte(12)
            writer.tag(call.rawValue, text: path)
        case .stopped(let call, let path, let isBefore):
            writer.byte(13)
            writer.tag(call.rawValue, text: path)
            writer.flag(isBefore)
        case .killed(let name):
            writer.byte(14)
            writer.optionalText(name)
        case .corrupted(let path, let offset):
            writer.byte(15)
            writer.optionalText(path)
            writer.integer(offset)
        case .threads(let event):
            writer.byte(16)
            event.encode(into: &writer)
        case .reads(let path, let isOld):
            writer.tag(17, text: path)
            writer.flag(isOld)
        case .looksUp(let path): writer.tag(18, text: path)
        case .cannotChange(let path): writer.tag(19, text: path)
        case .findsEdited(let path): writer.tag(20, text: path)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 0: self = .packet(try Packet(from: &reader))
        case 1: self = try .output(reader.integer(), reader.choice(), reader.data())
        case 2: self = try .exited(reader.integer(), status: reader.integer())
        case 3: self = .sync(try reader.integer())
        case 4: self = .fault(try reader.choice())
        case 5: self = .needsInput
        case 6: self = try .crashed(reader.text(), isAbort: reader.byte() != 0)
        case 7: self = .leak(try reader.text())
        case 8: self = .call(try reader.text())
        case 10: self = try .lastProcessExited(reader.text(), status: reader.integer())
        case 11: self = .transferFault(try reader.choice())
        case 12: self = try .diskCall(reader.choice(), path: reader.text())
        case 13: self = try .stopped(reader.choice(), path: reader.text(), isBefore: reader.flag())
        case 14: self = .killed(try reader.optionalText())
        case 15: self = try .corrupted(path: reader.optionalText(), offset: reader.integer())
        case 16: self = .threads(try ThreadEvent(from: &reader))
        case 17: self = try .reads(path: reader.text(), isOld: reader.flag())
        case 18: self = .looksUp(path: try reader.text())
        case 19: self = .cannotChange(path: try reader.text())
        case 20: self = .findsEdited(path: try reader.text())
        case _: self = .failed(try reader.text())
        }
    }
}
