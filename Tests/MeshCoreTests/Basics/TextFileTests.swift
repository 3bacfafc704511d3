import MeshCore
import Testing

@Suite("Text files")
struct TextFileTests {
    @Test(
        "The lines are the same however the file was saved",
        arguments: [
            " a\n\nb\n", " a\n\nb", " a\r\n\r\nb\r\n", " a\r\rb\r", " a\n\r\nb\r", "\u{feff} a\n\nb\n",
            " a \t\n \nb \n", " a\n\nb\n\n \r\n",
        ])
    func lines(text: String) throws {
        #expect(try TextFile(Array(text.utf8)).strings == [" a", "", "b"])
    }

    @Test("Only CR and LF end a line")
    func otherSeparators() throws {
        let line = "a\u{b}b\u{c}c\u{85}d\u{2028}e"
        #expect(try TextFile(Array(line.utf8)).strings == [line[...]])
    }

    @Test("An empty file has no lines", arguments: ["", "\u{feff}", "\r\n"])
    func empty(text: String) throws { #expect(try TextFile(Array(text.utf8)).lines.isEmpty) }

    @Test("The bytes keep everything but the byte order mark and the kind of line end")
    func bytes() throws {
        #expect(try TextFile(Array("\u{feff}a \r\n\rb".utf8)).bytes == Array("a \n\nb".utf8))
    }

    @Test(
        "Another encoding is refused at its first wrong byte",
        arguments: [
            ([0xff, 0xfe, 0x61, 0], 1, 1), ([0x61, 0, 0x62, 0], 1, 2), ([0x61, 0x0d, 0x0a, 0xc3, 0xa9, 0xe9], 2, 2),
        ] as [([UInt8], Int, Int)])
    func refusal(file: [UInt8], line: Int, column: Int) {
        let failure = #expect(throws: TextFile.Failure.self) { try TextFile(file) }
        #expect(failure?.message(in: "f") == "f:\(line):\(column): the file is not UTF-8 text; save it as UTF-8")
    }
}
