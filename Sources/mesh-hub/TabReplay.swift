import MeshCore
import MeshTab
import MeshWebSocket

/// `mesh-hub replay FILE [--trace]`: runs a tab's recording through the same machine, under the recorded clock.
enum TabReplay {
    /// Returns the exit status: 0 if the replay did what the tab did, and 1 if it did not.
    static func run(_ words: [String]) throws(SocketError) -> Int32 {
        let files = words.filter { $0 != "--trace" }
        guard files.count == 1, let path = files.first else {
            throw SocketError("write \"mesh-hub replay FILE\", with --trace to print every input and output")
        }
        var count = 0
        let outcome = Tab.Recording.replay(Bytes(try System.contents(of: path))) { input, output in
            count += 1
            guard words.count > 1 else { return }
            for item in input[at: 2].elements { Console.print("\(count) > \(item)") }
            for item in output[at: 1].elements { Console.print("\(count) < \(item)") }
        }
        switch outcome {
        case .identical(let stepCount):
            Console.print("replayed \(stepCount) steps, with the same outputs as in the tab")
            return 0
        case .diverged(let step):
            Console.print("step \(step) has another output than in the tab; is the library of the same version?")
            return 1
        case .truncated(let step): throw SocketError("\(path) ends within step \(step); the earlier steps replayed")
        case .foreign: throw SocketError("\(path) is not a recording of a tab of this version")
        }
    }
}
