import MeshHarness

@main
enum Tool {
    static func main() { MeshHarness.main(MisbehavingProgram.self, BrittleMachine.self) }
}
