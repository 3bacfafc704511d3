extension Files {
    /// Expands operands to files, and suggests a scenario of the gallery for a missing one.
    static func find(_ operands: [String], suffix: String = ".mesh") throws -> [String] {
        try expand(operands, suffix: suffix) { path in
            guard suffix == ".mesh" else { return nil }
            return Gallery.suggestion(for: path) ?? "\"mesh list\" shows the available scenarios"
        }
    }
}
