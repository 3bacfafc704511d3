import MeshCore

/// `cluster`: `nodes 3 as eu in region eu-west`, `run raft, gossip` and the settings of each protocol.
enum ClusterSection {
    static func readLine(_ parser: inout Parser) throws(Scenario.ParseError) {
        if parser.knowsProcesses { return try parser.settings([forms[0]] + ProcessStatements.forms, of: "cluster") }
        if let custom = parser.vocabulary.custom, parser.accept(custom.name) {
            return try SettingStatement.read(custom, &parser)
        }
        try parser.settings(forms, of: "cluster")
    }

    static let forms: [Form<Void>] =
        [Form(word: "nodes", mayRepeat: true, read: nodes), Form(word: "run", read: run)]
        + Keywords.protocols.map { owner in
            Form(word: owner.word, mayRepeat: true) { (parser: inout Parser) throws(Scenario.ParseError) in
                try SettingStatement.read(owner.value, &parser)
            }
        }

    /// The maximum number of groups in a cluster.
    private static var groupLimit: Int { 256 }

    private static func nodes(_ parser: inout Parser) throws(Scenario.ParseError) {
        let token = parser.tokens[parser.position - 1]
        var group = Scenario.NodeGroup(count: try parser.setting(.nodes), location: parser.location(of: token))
        if parser.accept("as") { group.name = try groupName(&parser) }
        if parser.accept("in") {
            try parser.expect("region")
            group.region = try regionName(&parser)
        }
        guard parser.scenario.cluster.groups.count < groupLimit else {
            throw parser.error("a cluster has at most \(groupLimit) groups", at: token)
        }
        parser.scenario.cluster.groups.append(group)
        var total: Int64 = 0
        for group in parser.scenario.cluster.groups { total += group.count.highest }
        guard total <= Dimension.nodes.maximum else {
            throw parser.error("a cluster has at most \(Dimension.nodes.maximum) nodes", at: token)
        }
    }

    private static func groupName(_ parser: inout Parser) throws(Scenario.ParseError) -> Bytes {
        let token = parser.current
        let name = try parser.name("a name for the group")
        var isTaken = Keywords.reserved.contains(name)
        if name.storage.contains(0x2e) { throw parser.error("the name of a group cannot contain a dot", at: token) }
        if name == parser.vocabulary.custom?.name { isTaken = true }
        for metric in parser.vocabulary.metrics where metric.words[0] == name { isTaken = true }
        if let token, isTaken || parser.nodeNumber(token) != nil {
            throw parser.error("\(parser.displayText(token)) already has a meaning: choose another name", at: token)
        }
        for group in parser.scenario.cluster.groups where group.name == name {
            throw parser.error("a group \"\(name.description)\" exists already", at: token)
        }
        return name
    }

    private static func regionName(_ parser: inout Parser) throws(Scenario.ParseError) -> Bytes {
        let token = parser.current
        let name = try parser.name("the name of a region")
        if NetworkSection.latencyWords.contains(name) {
            throw parser.error("\"\(name.description)\" already has a meaning: choose another name", at: token)
        }
        return name
    }

    private static func run(_ parser: inout Parser) throws(Scenario.ParseError) {
        if parser.accept("mesh") {
            parser.scenario.cluster.protocols = .mesh
            return
        }
        if let custom = parser.vocabulary.custom, parser.accept(custom.name) {
            var part = Scenario.CustomPart(custom)
            if let operand = custom.operand { part.operand = try parser.string(operand.description) }
            parser.scenario.cluster.custom = part
            guard parser.isAhead(",") else { return }
            // Reported instead of thrown, because no rewrite of the line could be valid.
            parser.report(
                at: parser.here, "\(custom.name) runs alone: it cannot be combined with the built-in protocols")
            return parser.position = parser.tokens.count
        }
        var chosen = Scenario.Protocols()
        repeat {
            guard let name = parser.accept(Keywords.protocols) else {
                let custom = parser.vocabulary.custom.map { "\($0.name), " } ?? ""
                throw parser.expected(
                    "a protocol such as \(custom)raft, swim, heartbeat, gossip or mesh", orLater: .protocolName)
            }
            chosen[name] = true
        } while parser.accept(",")
        parser.scenario.cluster.protocols = chosen
    }

    static func write(_ cluster: Scenario.Cluster, to printer: inout ScenarioPrinter) {
        printer.beginSection("cluster")
        for group in cluster.groups {
            printer.newLine()
            printer.word("nodes")
            printer.setting(group.count)
            if let name = group.name {
                printer.word("as")
                printer.word(name)
            }
            if let region = group.region {
                printer.words("in region")
                printer.word(region)
            }
        }
        if let processes = cluster.custom?.processes {
            ProcessStatements.write(processes, to: &printer)
        } else if let custom = cluster.custom {
            printer.newLine()
            printer.word("run")
            printer.word(custom.name)
            if !custom.operand.isEmpty { printer.string(custom.operand) }
        } else {
            write(cluster.protocols, to: &printer)
        }
        SettingStatement.write(cluster, to: &printer)
    }

    private static func write(_ protocols: Scenario.Protocols, to printer: inout ScenarioPrinter) {
        guard !protocols.isEmpty else { return }
        printer.newLine()
        printer.word("run")
        if protocols == .mesh { return printer.word("mesh") }
        var isFirst = true
        for candidate in Keywords.protocols where protocols[candidate.value] {
            if !isFirst { printer.attach(",") }
            printer.word(candidate.word)
            isFirst = false
        }
    }
}
