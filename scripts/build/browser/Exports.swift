// The wasm exports of the JavaScript library. One object is linked twice: with `room_step` it gives the whole build,
// and with `channels_step` the one that has only channels.

import MeshTab

nonisolated(unsafe) var input: [UInt8] = []
nonisolated(unsafe) var output: [UInt8] = []
nonisolated(unsafe) var wholeSession: Tab.Session<Tab.AllServices> = Tab.Session()
nonisolated(unsafe) var channelsSession: Tab.Session<Tab.NoServices> = Tab.Session()

/// Returns where the host writes the next input, of `count` bytes.
@_cdecl("room_input")
public func roomInput(_ count: Int32) -> UInt {
    unsafe input = [UInt8](repeating: 0, count: Int(count))
    return unsafe input.withUnsafeMutableBytes { UInt(bitPattern: $0.baseAddress) }
}

/// Processes the input, and returns the size of the output.
@_cdecl("room_step")
public func roomStep() -> Int32 {
    unsafe output = wholeSession.step(input)
    return unsafe Int32(output.count)
}

/// Does the same in the build that has only channels.
@_cdecl("channels_step")
public func channelsStep() -> Int32 {
    unsafe output = channelsSession.step(input)
    return unsafe Int32(output.count)
}

/// Returns where the host reads the last output.
@_cdecl("room_output")
public func roomOutput() -> UInt { unsafe output.withUnsafeBytes { UInt(bitPattern: $0.baseAddress) } }

/// Discards the message of a trap, which reaches the host as an exception; the module has no imports.
@_cdecl("putchar")
public func putchar(_ character: Int32) -> Int32 { character }
