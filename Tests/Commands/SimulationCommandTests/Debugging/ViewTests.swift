import CommandTestKit
import Foundation
import Testing

@Suite("mesh view")
struct ViewTests {
    @Test("A page is one self-contained file that includes the run and its digest")
    func page() throws {
        try MeshCommand.withFile(goodScenario) { path in
            let out = path + ".html"
            let result = try MeshCommand.run("view", path, "--seed", "2", "-o", out)
            #expect(result.status == 0 && result.output.contains("open it in a browser"), "\(result.error)")
            let page = try String(contentsOfFile: out, encoding: .utf8)
            let replay = try MeshCommand.run("replay", path, "--seed", "2", "--json").output
            let digest = try #require(replay.firstMatch(of: /"digest":"([0-9a-f]{16})"/)).1
            #expect(page.contains("[\"end\",\"held\",\"\(digest)\","))
            #expect(!page.contains("src=") && !page.contains("href=") && !page.contains("https://"))
            // The page's resources were inlined.
            #expect(!page.contains("/* run */") && !page.contains("\nimport {") && page.contains("class Diagram"))
            #expect(page.components(separatedBy: "</script>").count == 3)
        }
    }

    @Test(
        "An option without the name of its output replaces no recording and no scenario",
        arguments: [["view", "-o"], ["replay", "--trace"]])
    func forgottenOutput(command: [String]) throws {
        try MeshCommand.withFile(goodScenario) { path in
            for (suffix, content) in [(".a", "mesh tab 1"), (".b", "mesh rec"), (".mesh", goodScenario)] {
                try content.write(toFile: path + suffix, atomically: false, encoding: .utf8)
                let result = try MeshCommand.run(command + [path + suffix, path])
                #expect(result.status == 2 && result.error.contains("would replace"), "\(result.error)")
                #expect(try String(contentsOfFile: path + suffix, encoding: .utf8) == content)
            }
        }
    }

    @Test("An SVG shows the broken property with its evidence, the same each time, and stays small")
    func staticDiagram() throws {
        let call = ["view", "scenarios/storage/lying-fsync.mesh", "--seed", "9", "--svg", "-o", "-"]
        let result = try MeshCommand.run(call)
        #expect(result.status == 0 && result.output.contains("raft-leader-completeness: n2 leads term 2 without"))
        #expect(result.output.utf8.count < 60_000)
        #expect(try MeshCommand.run(call).output == result.output)
        #expect(XMLCheck.isWellFormed(result.output))
    }

    @Test("An SVG names a property that is checked when the run ends, though it shows an earlier moment")
    func staticDiagramOfTheEnd() throws {
        let scenario = """
            scenario "Three disks that lie"
            about "What was acknowledged is on no disk when the run ends."
            duration 3s

            cluster
              nodes 3
              run raft

            workload kv
              clients 2  rate 50/s
              from 500ms until 2s

            timeline
              at 1s  lying fsync on n1, n2, n3 for 2s
              at 2500ms  crash n1 losing unsynced
              at 2500ms  crash n2 losing unsynced
              at 2500ms  crash n3 losing unsynced

            expect
              always raft-no-lost-write
            """
        try MeshCommand.withFile(scenario) { path in
            let staticDiagram = try MeshCommand.run("view", path, "--seed", "1", "--svg", "-o", "-")
            #expect(staticDiagram.output.contains(">raft-no-lost-write: position "), "\(staticDiagram.error)")
        }
    }

    @Test("A saved trace can be viewed as a page too")
    func trace() throws {
        try MeshCommand.withFile(goodScenario) { path in
            let trace = path + ".jsonl"
            #expect(try MeshCommand.run("replay", path, "--seed", "2", "--trace", trace).status == 0)
            let page = try MeshCommand.run("view", trace, "-o", "-").output
            #expect(page.contains("\"role\",\"leader\"") && page.contains("[\"m\",1,2,"))
            #expect(try MeshCommand.run("view", trace, "--svg", "--to", "400ms", "-o", "-").output.contains("</svg>"))
            #expect(try MeshCommand.run("view", trace, "--seed", "2").error.contains("has a fixed seed"))
        }
    }

    @Test("Bad calls exit with status 2 and a hint")
    func invalidInput() throws {
        try MeshCommand.withFile(goodScenario) { path in
            let calls = [
                (["view"], "needs one file"), (["view", "README.md"], "README.md:1:1: error: "),
                (["view", path, "--from", "2s", "--to", "1s"], "--from must be before"),
                (["view", path, "-o", "/nowhere/run.html"], "/nowhere/run.html: cannot be written"),
                (["view", path, "--sgv"], "did you mean \"--svg\"?"),
            ]
            for (arguments, message) in calls {
                let result = try MeshCommand.run(arguments)
                #expect(result.status == 2 && result.error.contains(message), "\(arguments): \(result.error)")
            }
        }
    }
}
