import MeshCore
import Scenarios

// The functions that the playground page calls. Strings pass through one shared buffer: the page reserves space, writes
// to it and passes the byte count, and a function that returns a string writes it there and returns its length.

/// The buffer that is shared with the page.
@safe struct Exchange {
    var base: UnsafeMutablePointer<UInt8>?
    var capacity = 0

    /// Reserves space for `count` bytes, discarding the contents if the buffer has to grow.
    mutating func reserve(_ count: Int) {
        guard count > capacity else { return }
        unsafe base?.deallocate()
        capacity = max(count, 2 * capacity, 65_536)
        unsafe base = .allocate(capacity: capacity)
    }

    /// Returns the first `count` bytes.
    func read(_ count: Int32) -> [UInt8] {
        unsafe Array(UnsafeBufferPointer(start: base, count: min(Int(count), capacity)))
    }

    /// Writes bytes to the buffer and returns their count.
    mutating func write(_ bytes: [UInt8]) -> Int32 {
        reserve(bytes.count)
        for place in bytes.indices { unsafe base?[place] = bytes[place] }
        return Int32(bytes.count)
    }

    /// Writes a JSON object to the buffer and returns its length.
    mutating func write(_ object: JSONObject) -> Int32 { write(Array(object.text.utf8)) }
}

nonisolated(unsafe) var exchange = Exchange()
nonisolated(unsafe) var playground: Playground?

/// Reserves `count` bytes and returns the buffer's address; pass 0 to locate the last result.
@_cdecl("page_room")
public func room(_ count: Int32) -> UInt32 {
    unsafe exchange.reserve(Int(count))
    return unsafe UInt32(UInt(bitPattern: exchange.base))
}

/// Parses a scenario and returns its summary or its errors.
@_cdecl("page_check")
public func check(_ count: Int32) -> Int32 { unsafe exchange.write(Playground.check(exchange.read(count))) }

/// Returns the keywords of the scenario language.
@_cdecl("page_vocabulary")
public func vocabulary() -> Int32 {
    var object = JSONObject()
    object.add("words", texts: Scenario.words.map { $0.description })
    return unsafe exchange.write(object)
}

/// Creates a run of a scenario, paused at its start.
///
/// - Returns: 1, or 0 if the scenario is invalid.
@_cdecl("page_begin")
public func begin(_ count: Int32, _ seed: UInt64, _ cell: Int32, _ draws: Int32) -> Int32 {
    unsafe playground = try? Playground(exchange.read(count), seed: seed, cell: Int(cell), draws: draws != 0)
    return unsafe playground == nil ? 0 : 1
}

/// Advances to a virtual time in nanoseconds, stopping early after roughly `events` events.
///
/// - Returns: 1 when the run is over, otherwise 0.
@_cdecl("page_advance")
public func advance(_ time: Int64, _ events: Int64) -> Int32 {
    let isOver = unsafe playground?.debugger.go(to: Instant(nanoseconds: time), events: UInt64(clamping: events))
    return isOver ?? true ? 1 : 0
}

/// Advances by a number of events.
@_cdecl("page_step")
public func step(_ events: Int32) -> Int32 {
    let isOver = unsafe playground?.debugger.step(UInt64(clamping: events))
    return isOver ?? true ? 1 : 0
}

/// Rewinds by a number of events.
@_cdecl("page_back")
public func back(_ events: Int32) { unsafe playground?.debugger.back(UInt64(clamping: events)) }

/// Rewinds to a virtual time in nanoseconds.
@_cdecl("page_back_to")
public func back(to time: Int64) { unsafe playground?.debugger.back(to: Instant(nanoseconds: time)) }

/// Performs a scenario action immediately, and returns `{"line":..,"source":".."}` or `{"error":".."}`.
@_cdecl("page_perform")
public func perform(_ count: Int32) -> Int32 {
    let action = unsafe String(decoding: exchange.read(count), as: UTF8.self)
    return unsafe exchange.write(playground?.answer(toAction: action) ?? JSONObject())
}

/// Returns the current state of the run.
@_cdecl("page_frame")
public func frame() -> Int32 { unsafe exchange.write(playground?.frame ?? JSONObject()) }

/// Returns the new diagram records; `page_first_record` gives the index of the first one.
@_cdecl("page_picture")
public func picture() -> Int32 {
    guard let (first, text) = unsafe playground?.debugger.takeDiagram() else { return 0 }
    unsafe firstRecord = Int32(clamping: first)
    return unsafe exchange.write(text)
}

nonisolated(unsafe) var firstRecord: Int32 = 0

/// The index of the first record in the last diagram update, which replaces all earlier records from that index on.
@_cdecl("page_first_record")
public func pictureStart() -> Int32 { unsafe firstRecord }

/// Returns the full state of a node.
@_cdecl("page_inspect")
public func inspect(_ node: Int32) -> Int32 {
    unsafe exchange.write(playground?.inspect(NodeID(UInt64(clamping: node))) ?? JSONObject())
}

/// Returns the run's report.
@_cdecl("page_report")
public func report() -> Int32 {
    var object = JSONObject()
    if let report = unsafe playground?.run.report { object.add(report) }
    return unsafe exchange.write(object)
}
