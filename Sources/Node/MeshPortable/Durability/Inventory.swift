/// What a node has of one kind of data.
package struct Inventory: Sendable {
    package var holdings: [Holding]
    /// What else would be lost without the node.
    package var dependencies: [Obstacle]
    /// The number of secret holdings that another node has announced, including those that this one cannot read.
    package var secretCount: Int

    package init(_ holdings: [Holding] = [], dependencies: [Obstacle] = [], secretCount: Int = 0) {
        (self.holdings, self.dependencies, self.secretCount) = (holdings, dependencies, secretCount)
    }
}
