import MeshCore
import MeshHTTP
import MeshRuntime

extension HTTPRequest {
    /// The time that a parameter gives in Unix milliseconds.
    func instant(_ name: String) throws(RequestError) -> Instant? {
        guard let text = text(name) else { return nil }
        guard let number = Int64(text), (0..<1 << 43).contains(number) else {
            throw RequestError("\(name) must be a number of milliseconds since 1970")
        }
        // As milliseconds, ten digits are in 1970; as seconds, they are the years from 2001 to 2286.
        guard !(1_000_000_000..<10_000_000_000).contains(number) else {
            throw RequestError("\(name): \(number) looks like seconds, not milliseconds; write \(number)000")
        }
        return .zero + .milliseconds(number)
    }
}
