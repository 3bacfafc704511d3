public import MeshCore

extension Scenario {
    /// The keywords that start statements, settings, actions, targets, events and conditions.
    ///
    /// For completion and for highlighting in editors; a word may appear more than once.
    public static var words: [Bytes] {
        var words = Section.words
        for section in Section.all { words += section.lineWords }
        words += ActionKeywords.all.map { $0.words[0] } + Scenario.Latency.forms.map { $0.word } + Keywords.reserved
        for forms in SettingStatement.forms { words += forms.map { $0.word } }
        words += Budget().words + Keywords.chaosKinds.map { $0.word }
        words +=
            Keywords.nodeEvents.map { $0.word } + Keywords.memberships.map { $0.word }
            + Keywords.quantifiers.map { $0.word }
        words +=
            Keywords.operations.map { $0.word } + Keywords.workloads.map { $0.word }
            + Keywords.keyChoices.map { $0.word }
        words += Point.Kind.allCases.compactMap { $0.verb }
        return words + ["healthy", "among", "considers", "answers"]
    }
}
