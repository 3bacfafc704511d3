import MeshCore
import MeshRuntime

/// A serverless chat in which everyone can write at any time, even offline, and all phones converge on one
/// conversation.
enum Chat {
    struct Phone {
        let owner: String
        let messages: SharedStream

        func write(_ text: String, until durability: SharedChannel.Durability = .here) async throws {
            try await messages.append(Bytes("\(owner): \(text)"), until: durability)
        }

        /// Returns the conversation once it has at least `count` messages.
        func conversation(of count: Int) async -> [String] {
            for await log in messages.updates(Channel.Log.self) where log.entries.count >= count {
                return log.entries.map { "\($0.value)" }
            }
            return []
        }
    }

    static func run() async throws {
        let network = InProcessNetwork()
        let nodes = try await SharedData.nodes(3, in: network)
        let phones = zip(["ann", "bo", "cy"], nodes).map { owner, node in
            Phone(owner: owner, messages: node.channel("picnic").stream("messages"))
        }
        for phone in phones { _ = await phone.conversation(of: 0) }  // joins the channel
        try await phones[0].write("who brings the cake?", until: .heldBy(2))

        network.setCut(true, of: nodes[2].id)
        print("cy goes offline")
        try await phones[2].write("I do")
        try await phones[1].write("not me")
        try await phones[0].write("then I bring the plates")
        for (phone, count) in zip(phones, [3, 3, 2]) {
            print("  \(phone.owner) reads \(await phone.conversation(of: count))")
        }

        network.setCut(false, of: nodes[2].id)
        print("cy is back online")
        var conversations: Set<[String]> = []
        for phone in phones { conversations.insert(await phone.conversation(of: 4)) }
        for conversation in conversations { for message in conversation { print("  \(message)") } }
        print(conversations.count == 1 ? "all phones show the same conversation" : "THE PHONES DIFFER")
        for node in nodes { await node.stop() }
    }
}
