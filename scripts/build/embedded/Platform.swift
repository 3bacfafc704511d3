// The only host service that a run needs under wasm32 is output, at least for trap messages. Memory comes from
// wasi-libc's allocator, which imports nothing.

struct Slice {
    var base: UInt32
    var count: UInt32
}

@_extern(wasm, module: "wasi_snapshot_preview1", name: "fd_write")
@_extern(c)
func fd_write(
    _ file: Int32, _ slices: UnsafeRawPointer, _ sliceCount: Int32, _ done: UnsafeMutableRawPointer
) -> Int32

/// Writes text to a file descriptor.
func write(_ text: String, to file: Int32) {
    var rest = Array(text.utf8)[...]
    while !rest.isEmpty {
        let count = unsafe rest.withUnsafeBytes { bytes in
            var slice = Slice(base: UInt32(UInt(bitPattern: bytes.baseAddress)), count: UInt32(bytes.count))
            var done: UInt32 = 0
            let status = unsafe fd_write(file, &slice, 1, &done)
            return status == 0 ? Int(done) : 0
        }
        if count == 0 { return }
        rest = rest.dropFirst(count)
    }
}

/// Called by the standard library, one byte at a time, to print a trap's message.
@_cdecl("putchar")
public func putchar(_ character: Int32) -> Int32 {
    write(String(decoding: [UInt8(truncatingIfNeeded: character)], as: UTF8.self), to: 2)
    return character
}
