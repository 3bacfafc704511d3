import MeshCore
import Scenarios
import Testing

@Suite("Situations")
struct ScenarioTemplateTests {
    @Test("Each template has a unique name, and is a valid scenario at every pace")
    func texts() throws {
        var names: [Bytes] = []
        for template in ScenarioTemplate.all {
            #expect(!names.contains(template.name), "\(template.name) comes twice")
            names.append(template.name)
            for pace in [50, 100, 150, 300] as [Int64] {
                let scenario = try template.scenario(timeScale: pace)
                #expect(!scenario.expectations.isEmpty)
                #expect(try Scenario.parse(scenario.text).text == scenario.text)
            }
        }
        #expect(names.count > 30)
    }

    @Test("Each template holds without a mutant", arguments: ScenarioTemplate.all.map(\.name.description))
    func holds(name: String) throws {
        let template = try #require(ScenarioTemplate.named(Bytes(name)))
        var run = Run(try template.scenario(), seed: 1)
        while !run.advance() {}
        #expect(run.report.verdictOfTestedLines == .held, "nothing undecided can catch a bug: \(run.report.outcomes)")
    }

    @Test("The pace changes every time in a template, and nothing else")
    func pace() throws {
        for template in ScenarioTemplate.all {
            let usual = try template.scenario()
            let slow = try template.scenario(timeScale: 200)
            #expect(slow.end == usual.end * 2, "\(template.name)")
            #expect(slow.title == usual.title)
            #expect(slow.cluster.groups.map(\.count) == usual.cluster.groups.map(\.count))
            #expect(slow.workloads.map(\.rate) == usual.workloads.map(\.rate))
            #expect(try template.scenario(timeScale: 100).text == usual.text)
        }
    }
}
