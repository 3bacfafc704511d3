import Testing

/// Follows docs/tutorial.md as a reader does, starting from an empty folder.
@Suite("The tutorial")
struct TutorialTests {
    @Test("Each command prints the lines that are shown, in order, apart from times")
    func shown() throws {
        let transcript = try Transcript(page: "docs/tutorial.md")
        #expect(transcript.samples.count >= 7)
        try transcript.verify()
    }
}
