// The public half of an Ed25519 key, for a browser that cannot derive it. It does not run in constant time.
// Source: RFC 8032, sections 5.1 and 5.1.5.

const PRIME = 2n ** 255n - 19n;
const BASE_X = 0x216936d3cd6e53fec0a4e231fdd6dc5c692cc7609525a7b2c9562d608f25d51an;

/**
 * Divides modulo the prime, by Fermat's little theorem.
 * @param {bigint} dividend
 * @param {bigint} divisor
 */
function divide(dividend, divisor) {
    for (let exponent = PRIME - 2n; exponent > 0n; exponent >>= 1n) {
        if (exponent & 1n) dividend = (dividend * divisor) % PRIME;
        divisor = (divisor * divisor) % PRIME;
    }
    return (dividend + PRIME) % PRIME;
}

/**
 * @param {bigint[]} first
 * @param {bigint[]} second
 * @param {bigint} d The constant of the curve.
 */
function add([x1, y1], [x2, y2], d) {
    const product = d * x1 * x2 * y1 * y2;
    return [divide(x1 * y2 + x2 * y1, 1n + product), divide(y1 * y2 + x1 * x2, 1n - product)];
}

/** @param {Uint8Array} secret The first half of the SHA-512 of the seed. */
export function publicKeyOf(secret) {
    const d = divide(-121665n, 121666n);
    const base = [BASE_X, divide(4n, 5n)];
    // Bit 254 of the scalar is always set, and its lowest three never are.
    let point = base;
    for (let bit = 253; bit >= 0; bit--) {
        point = add(point, point, d);
        if (bit >= 3 && (secret[bit >> 3] >> (bit & 7)) & 1) point = add(point, base, d);
    }
    const encoded = point[1] | ((point[0] & 1n) << 255n);
    return Uint8Array.from({ length: 32 }, (_, index) => Number((encoded >> BigInt(8 * index)) & 255n));
}
