/// A part of a global state: a node, a message, or the checkers and clients, which together are the monitor.
struct Component: Sendable {
    /// What the model needs to continue from here.
    let value: any Sendable
    /// What determines the future; ``words`` is its encoding.
    let state: any Sendable
    let words: [UInt32]
    /// The order of the elements in its sets and dictionaries; see ``StateEncoder/orders``.
    let orders: [[Int]]
    var summary = Summary()

    init(
        _ value: any Sendable, state: some Sendable, summary: Summary = Summary(), _ encoder: inout StateEncoder
    ) throws(StateEncoder.OpaqueField) {
        words = try encoder.words(of: state)
        (self.value, self.state, self.summary, orders) = (value, state, summary, encoder.orders)
    }

    /// What the search needs to know to list the possible moves.
    struct Summary: Sendable {
        /// The index of the node, or of the message's receiver.
        var node = 0
        /// The index of the message's sender.
        var sender = 0
        var timerCount = 0
        var isRunning = true
        var isWriting = false

        /// A number for the link of a message.
        var link: Int { sender &* Move.nodeLimit &+ node }
    }
}

/// The distinct components of one kind, numbered so that a global state is a short list of numbers.
///
/// Source: the collapse compression of Holzmann, "State compression in SPIN", 1997.
struct Components: Sendable {
    private(set) var encodings = WordTable()
    private(set) var values: [any Sendable] = []
    private(set) var summaries: [Component.Summary] = []
    private(set) var orders: [[[Int]]] = []

    private let renamings: [[Int]]
    private var renamedEncodings = WordTable()
    /// For each component and renaming, the number of the renamed encoding.
    private var images: [UInt32] = []

    init(renamings: [[Int]]) { self.renamings = renamings }

    /// Returns the number of a component, which is added if it is new.
    mutating func number(
        of component: Component, _ encoder: inout StateEncoder
    ) throws(StateEncoder.OpaqueField) -> UInt32 {
        let (number, isNew) = encodings.insert(component.words.span)
        guard isNew else { return UInt32(number) }
        values.append(component.value)
        summaries.append(component.summary)
        orders.append(component.orders)
        for renaming in renamings {
            let words = try encoder.words(of: component.state, renaming: renaming)
            images.append(UInt32(renamedEncodings.insert(words.span).number))
        }
        return UInt32(number)
    }

    func number(ofKnown component: Component) -> UInt32? {
        encodings.number(of: component.words.span).map { UInt32($0) }
    }

    /// A number that two components share if their renamings make them equal.
    func image(of number: UInt32, under renaming: Int) -> UInt32 { images[Int(number) * renamings.count + renaming] }
}
