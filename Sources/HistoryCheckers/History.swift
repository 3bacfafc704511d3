/// The operations that clients invoked, and their outcomes, in the order in which they were observed.
public struct History: Sendable {}
