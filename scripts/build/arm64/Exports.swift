// The functions of mesh_room.h.

import MeshTab

/// A session of either build, with its last output.
private final class Room {
    private let hasServices: Bool
    private var whole: Tab.Session<Tab.AllServices> = Tab.Session()
    private var channels: Tab.Session<Tab.NoServices> = Tab.Session()
    private(set) var output: [UInt8] = []

    init(hasServices: Bool) { self.hasServices = hasServices }

    func step(_ input: [UInt8]) { output = hasServices ? whole.step(input) : channels.step(input) }
}

/// Creates a node.
@_cdecl("mesh_room_create")
public func create(hasServices: Bool) -> UnsafeMutableRawPointer {
    unsafe Unmanaged.passRetained(Room(hasServices: hasServices)).toOpaque()
}

/// Processes an input, and returns the output.
@_cdecl("mesh_room_step")
public func step(
    _ handle: UnsafeMutableRawPointer, _ input: UnsafePointer<UInt8>?, _ count: Int,
    _ outputCount: UnsafeMutablePointer<Int>
) -> UnsafePointer<UInt8>? {
    let room: Room = unsafe Unmanaged<Room>.fromOpaque(handle).takeUnretainedValue()
    room.step(unsafe Array(UnsafeBufferPointer(start: input, count: count)))
    unsafe outputCount.pointee = room.output.count
    return unsafe room.output.withUnsafeBufferPointer { $0.baseAddress }
}

/// Frees a node.
@_cdecl("mesh_room_destroy")
public func destroy(_ handle: UnsafeMutableRawPointer?) {
    if let handle = unsafe handle { unsafe Unmanaged<Room>.fromOpaque(handle).release() }
}
