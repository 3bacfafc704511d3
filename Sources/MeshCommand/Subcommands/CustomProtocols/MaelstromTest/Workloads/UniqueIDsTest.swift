import MeshCore

/// `unique-ids`: no id is given out twice.
struct UniqueIDsTest: TestWorkload {
    mutating func next(_ client: Int, _ number: Int, _ random: inout TestRandom) -> [String: Any] {
        ["type": "generate"]
    }

    func check(_ history: [TestOperation]) -> [TestFinding] {
        // Strings would compare equal if they differ only in Unicode normalisation.
        var owners: [Bytes: TestOperation] = [:]
        var findings: [TestFinding] = []
        for operation in history where operation.outcome == .succeeded {
            guard let id = operation.answer?["id"] else {
                findings.append(TestFinding("unique-ids", "an answer has no id", [operation]))
                continue
            }
            let text = Bytes(MaelstromServices.text(id))
            if let other = owners[text] {
                findings.append(TestFinding("unique-ids", "the id \(text) was given out twice", [other, operation]))
            }
            owners[text] = operation
        }
        return Array(findings.prefix(3))
    }
}
