/// A kind of subject that generates scenarios for a user's program, which the name of the profile identifies.
package protocol ProfileSource: SubjectKind {
    /// The command-line options that select the profile with this name; `nil` if it is not of this kind.
    func options(ofProfile name: String) -> String?
    /// The profile with this name; `nil` if it is not of this kind.
    func profile(named name: String) throws -> ScenarioProfile?
}
