import MeshCore
import Simulator

/// Dispatches timeline actions to the built-in protocols.
extension Run {
    mutating func performOnProtocols(_ action: Scenario.Action, statement: Int) {
        var scope = scope(of: action, statement)
        switch action {
        case .set(let key, let value, let expires, on: let target):
            let command = expires.map { Gossip.Command.setExpiring(key: key, value: value, for: $0.value) }
            self.command(.gossip(command ?? .set(key: key, value: value)), at: resolve(target, &scope))
        case .delete(let key, on: let target):
            command(.gossip(.delete(key: key)), at: resolve(target, &scope))
        case .subscribe(let pattern, on: let target): command(.gossip(.subscribe(pattern)), at: resolve(target, &scope))
        case .propose(let text, on: let target): propose(text, resolve(target, &scope))
        case .transfer(let target): transfer(to: target, &scope)
        case .leave(let target):
            let nodes = resolve(target, &scope)
            removeFromGroup(nodes)
            command(.swim(.leave), at: nodes)
            command(.heartbeat(.stop), at: nodes)
        case .describe(let target, let metadata): command(.swim(.describe(metadata)), at: resolve(target, &scope))
        case .members(let change, on: let asked): perform(change, on: asked, &scope)
        case _: invariant(false, "the run performs the others itself")
        }
    }
}
