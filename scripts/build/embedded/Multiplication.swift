/// The low 128 bits of a product, which checked 64-bit multiplication needs on a 32-bit target.
///
/// This is normally part of the compiler runtime library, which the toolchain does not include for wasm32.
@_cdecl("__multi3")
public func multiply(
    _ product: UnsafeMutablePointer<UInt64>, _ leftLow: UInt64, _ leftHigh: UInt64, _ rightLow: UInt64,
    _ rightHigh: UInt64
) {
    let mask: UInt64 = 0xffff_ffff
    let low = (leftLow & mask) &* (rightLow & mask)
    let first = (leftLow >> 32) &* (rightLow & mask) &+ (low >> 32)
    let second = (leftLow & mask) &* (rightLow >> 32) &+ (first & mask)
    let high = (leftLow >> 32) &* (rightLow >> 32) &+ (first >> 32) &+ (second >> 32)
    unsafe product[0] = (second << 32) | (low & mask)
    unsafe product[1] = high &+ leftLow &* rightHigh &+ leftHigh &* rightLow
}
