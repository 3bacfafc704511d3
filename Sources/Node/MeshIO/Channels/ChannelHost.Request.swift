package import MeshCore

package typealias HostedChannel = DurableChannel<NativeChannelPlatform>

extension ChannelHost {
    /// A request to the channel thread, and what turns its answer into a reply on that thread.
    package struct Request: Sendable {
        package typealias Answer = ChannelAnswer<NativeChannelPlatform>
        /// Receives the ID of the first edit if any was applied, even if waiting for acknowledgements then failed, and
        /// the number of other members that have acknowledged the edits.
        package typealias AppendCompletion = @Sendable (Channel.EntryID?, Result<Int, MeshError>) -> Void

        let content: ChannelRequest
        var completion: @Sendable (Result<Answer, MeshError>, _ firstEdit: Channel.EntryID?) -> Void = { _, _ in }

        func fail(_ error: MeshError) { completion(.failure(error), nil) }
    }
}

extension ChannelHost.Request {
    /// - Parameter value: Returns `nil` for an answer of another kind than the request has.
    package init<Value>(
        _ content: ChannelRequest, _ reply: @escaping Reply<Value>, _ value: @escaping @Sendable (Answer) -> Value?
    ) {
        self.init(content: content) { result, _ in
            reply(result.flatMap { value($0).map { .success($0) } ?? .failure(.outcomeUnknown) })
        }
    }

    package init<Value>(
        channels content: ChannelRequest, _ reply: @escaping Reply<Value>,
        _ value: @escaping @Sendable ([HostedChannel]) -> Value?
    ) {
        self.init(content, reply) { if case .channels(let all) = $0 { value(all) } else { nil } }
    }

    package static func append(
        _ name: Bytes, _ edits: ChannelRequest.Edits, others: Int, deadline: Instant,
        _ completion: @escaping AppendCompletion
    ) -> Self {
        Self(content: .append(name, edits, others: others, deadline: deadline)) { result, firstEdit in
            completion(firstEdit, result.map { if case .count(let count) = $0 { count } else { 0 } })
        }
    }

    static func inspect(_ name: Bytes, _ reply: @escaping Reply<Channel.Node>) -> Self {
        Self(.inspect(name), reply) { if case .machine(let machine) = $0 { machine } else { nil } }
    }

    static func command(_ name: Bytes, _ command: Channel.Command) -> Self { Self(content: .command(name, command)) }

    static func perform(_ name: Bytes, _ action: ChannelHost.Action, _ reply: @escaping Reply<Bool>) -> Self {
        Self(.perform(name, action), reply) { if case .flags(let flags) = $0 { flags.first } else { nil } }
    }

    static func health(_ name: Bytes, _ reply: @escaping Reply<SharedChannel.Health>) -> Self {
        Self(channels: .health(name), reply) { $0.first.map { SharedChannel.Health($0) } }
    }

    static func healthOfAll(_ reply: @escaping Reply<[SharedChannel.Health]>) -> Self {
        Self(channels: .healthOfAll, reply) { $0.map { SharedChannel.Health($0) } }
    }

    static func list(_ reply: @escaping Reply<[Bytes]>) -> Self {
        Self(.list, reply) { if case .names(let names) = $0 { names } else { nil } }
    }

    package static func readWarning(_ name: Bytes, _ reply: @escaping Reply<String?>) -> Self {
        Self(.readWarning(name), reply) { answer in
            guard case .warning(let text) = answer else { return .none }
            return .some(text)
        }
    }

    package static var cancelDeparture: Self { Self(content: .cancelDeparture) }

    package static func reconcile(_ names: [Bytes], with peer: NodeID) -> Self {
        Self(content: .reconcile(names, with: peer))
    }
}
