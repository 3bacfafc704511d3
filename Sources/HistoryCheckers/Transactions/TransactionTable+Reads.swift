/// Finds the version that each read saw, and the reads that no version explains.
extension TransactionTable {
    mutating func resolveReads() {
        var latestReads = [Int32](repeating: -1, count: keys.count)
        var longestReads = latestReads
        for index in 0..<Int32(steps.count) where isUsableRead(index) {
            let key = Int(self[index].key)
            let earlier = latestReads[key]
            latestReads[key] = index
            let isRepeated = earlier >= 0 && self[earlier].transaction == self[index].transaction
            if areLists {
                checkOwnAppends(index, after: isRepeated ? earlier : nil)
                if longestReads[key] < 0 || self[index].position > self[longestReads[key]].position {
                    longestReads[key] = index
                }
            } else {
                resolveRegister(index, after: isRepeated ? earlier : nil)
            }
        }
        if areLists { resolveLists(longestReads) }
    }

    private func isUsableRead(_ index: Int32) -> Bool { !self[index].isWrite && !isAmbiguous[Int(self[index].key)] }

    /// The words for a read, such as `read key 7 as [1 2]`.
    func describe(read: Int32, focus: Int? = nil) -> String {
        "read \(name(ofKey: self[read].key)) as \(text(self[read].value, focus: focus))"
    }

    /// The same, with a long list shown around one of its elements.
    private func describe(read: Int32, showing element: Value) -> String {
        describe(read: read, focus: areLists ? elements(read).lastIndex(of: element) : nil)
    }

    /// The first index at which two reads of a list have different elements.
    private func firstDifference(_ read: Int32, _ other: Int32) -> Int? {
        guard areLists, !self[other].isWrite else { return nil }
        let (left, right) = (elements(read), elements(other))
        return (0..<min(left.count, right.count)).first { left[$0] != right[$0] }
    }

    private mutating func reportInternal(_ read: Int32, expected: Int32) {
        report("internal", .snapshotIsolation, [self[read].transaction]) { table in
            let verb = !table[expected].isWrite ? "read it as" : table.areLists ? "appended" : "written"
            let index = table.firstDifference(read, expected)
            return "T1 \(table.describe(read: read, focus: index)) after it had \(verb) "
                + table.text(table[expected].value, focus: index)
        }
    }

    /// Checks that a value in a read has a writer that did not fail, and returns the write.
    private mutating func findWrite(of value: Value, in read: Int32) -> Int32? {
        let reader = self[read].transaction
        guard let write = write(of: value, to: self[read].key) else {
            report("unwritten-value", .readUncommitted, [reader]) {
                "T1 \($0.describe(read: read, showing: value)), but no transaction wrote \($0.text(value)) to that key"
            }
            return nil
        }
        let writer = self[write].transaction
        if outcomes[Int(writer)] == .fail {
            report("G1a", .readCommitted, [reader, writer]) {
                "aborted read: T1 \($0.describe(read: read, showing: value)), "
                    + "but T2, which wrote \($0.text(value)), failed"
            }
        } else {
            isCommitted[Int(writer)] = true
        }
        return write
    }

    private mutating func reportFutureRead(_ read: Int32, of write: Int32) {
        report("future-read", .readCommitted, [self[read].transaction]) {
            "T1 \($0.describe(read: read, showing: $0[write].value)) "
                + "before it wrote \($0.text($0[write].value)) itself"
        }
    }

    /// Records that a read ended with a write.
    private mutating func setSource(of read: Int32, to write: Int32) {
        let (reader, writer) = (self[read].transaction, self[write].transaction)
        guard writer != reader, outcomes[Int(writer)] != .fail else { return }
        let final = self[write].finalWrite
        if write == final {
            steps[Int(read)].source = write
        } else {
            intermediateReads.append((write, read))
            report("G1b", .readCommitted, [reader, writer]) {
                "intermediate read: T1 \($0.describe(read: read)), but T2 went on to write \($0.text($0[final].value))"
            }
        }
    }

    private mutating func resolveRegister(_ read: Int32, after earlier: Int32?) {
        let step = self[read]
        let expected = step.previousWrite >= 0 ? step.previousWrite : earlier
        if let expected, self[expected].value != step.value { reportInternal(read, expected: expected) }
        if step.value == initialValue {
            steps[Int(read)].source = Self.initial
        } else if let write = findWrite(of: step.value, in: read) {
            if self[write].transaction == step.transaction && write > read { reportFutureRead(read, of: write) }
            setSource(of: read, to: write)
        }
    }

    // MARK: - Lists

    private func elements(_ read: Int32) -> Elements {
        self[read].value == .null
            ? Elements(words: [], start: 0, endIndex: 0) : history.values.contents(self[read].value)
    }

    /// Whether what one read saw of other transactions is a prefix of what another one saw.
    private func isPrefix(_ short: Int32, of long: Int32) -> Bool {
        guard self[short].position <= self[long].position else { return false }
        if self[short].value == self[long].value { return true }
        let (left, right) = (elements(short), elements(long))
        for index in 0..<Int(self[short].position) where left[index] != right[index] { return false }
        return true
    }

    /// Separates a transaction's own appends from the end of its read.
    ///
    /// Deviation: Elle takes the whole read for a prefix of the final list. A read-committed store that buffers appends
    /// shows them after what has committed so far, and may commit others before them.
    private mutating func checkOwnAppends(_ read: Int32, after earlier: Int32?) {
        let list = elements(read)
        var (length, own) = (list.count, self[read].previousWrite)
        while own >= 0, length > 0, list[length - 1] == self[own].value {
            (length, own) = (length - 1, self[own].previousWrite)
        }
        steps[Int(read)].position = Int32(own < 0 ? length : list.count)
        if own >= 0 {
            reportInternal(read, expected: own)
        } else if let earlier, self[earlier].position != length || !isPrefix(earlier, of: read) {
            reportInternal(read, expected: earlier)
        }
    }

    private mutating func resolveLists(_ longestReads: [Int32]) {
        isOrdered = isAmbiguous.map { !$0 }
        var seenBy = [Int32](repeating: -1, count: steps.count)
        for read in longestReads {
            let appends = read < 0 ? [] : findAppends(in: read, &seenBy)
            for (position, append) in appends.enumerated() where append >= 0 {
                steps[Int(append)].position = Int32(position)
            }
            appendOrders.append(appends)
        }
        // The append that stands first in the list among those that the current transaction has yet to make.
        var laterAppends = [Int32](repeating: -1, count: keys.count)
        for index in (0..<Int32(steps.count)).reversed() where !isAmbiguous[Int(self[index].key)] {
            let (step, key) = (self[index], Int(self[index].key))
            let later = step.finalWrite > index ? laterAppends[key] : nil
            if step.isWrite {
                if step.position <= later.map({ self[$0].position }) ?? .max { laterAppends[key] = index }
            } else if step.position == 0 {
                steps[Int(index)].source = Self.initial
            } else if isPrefix(index, of: longestReads[key]) {
                if let later, self[later].position < step.position { reportFutureRead(index, of: later) }
                let last = appendOrders.members[appendOrders.range(key).lowerBound + Int(step.position) - 1]
                if last >= 0 { setSource(of: index, to: last) }
            } else {
                resolveIncompatible(index, with: longestReads[key], &seenBy)
            }
        }
        checkOrderWithinTransactions(longestReads)
    }

    private mutating func resolveIncompatible(_ read: Int32, with longest: Int32, _ seenBy: inout [Int32]) {
        let step = self[read]
        isOrdered[Int(step.key)] = false
        let isAlone = self[longest].transaction == step.transaction
        report("incompatible-order", .readCommitted, [step.transaction] + (isAlone ? [] : [self[longest].transaction]))
        {
            let (left, right) = ($0.elements(read), $0.elements(longest))
            let index = $0.firstDifference(read, longest) ?? 0
            return "T1 \($0.describe(read: read, focus: index)) and \(isAlone ? "also" : "T2") "
                + "as \($0.text($0[longest].value, focus: index)); "
                + "element \(index + 1) cannot be both \($0.text(left[index])) and \($0.text(right[index]))"
        }
        let appends = findAppends(in: read, &seenBy)
        if let own = appends.first(where: { $0 > read && self[$0].transaction == step.transaction }) {
            reportFutureRead(read, of: own)
        }
        if let last = appends.last, last >= 0 { setSource(of: read, to: last) }
    }

    /// Checks each element of a read, and returns the appends; -1 for an element that nobody wrote.
    private mutating func findAppends(in read: Int32, _ seenBy: inout [Int32]) -> [Int32] {
        let (list, reader) = (elements(read), self[read].transaction)
        var appends: [Int32] = []
        appends.reserveCapacity(Int(self[read].position))
        var aborted: Int32?
        for index in 0..<Int(self[read].position) {
            let value = list[index]
            let append = findWrite(of: value, in: read)
            appends.append(append ?? -1)
            guard let append else { continue }
            if seenBy[Int(append)] == read { reportDuplicate(value, in: read) }
            seenBy[Int(append)] = read
            let writer = self[append].transaction
            if outcomes[Int(writer)] == .fail {
                aborted = append
            } else if outcomes[Int(writer)] == .ok, let dirty = aborted {
                aborted = nil
                report("dirty-update", .readCommitted, [writer, self[dirty].transaction, reader]) {
                    "T1 appended \($0.text(value)) after \($0.text($0[dirty].value)) of T2, which failed; "
                        + "a transaction \($0.describe(read: read, showing: value))"
                }
            }
        }
        return appends
    }

    private mutating func reportDuplicate(_ value: Value, in read: Int32) {
        isOrdered[Int(self[read].key)] = false
        report("duplicate-elements", .readUncommitted, [self[read].transaction]) {
            "T1 \($0.describe(read: read, showing: value)), but \($0.text(value)) was appended only once"
        }
    }

    /// Checks that each list has a transaction's appends in the order in which it made them.
    private mutating func checkOrderWithinTransactions(_ longestReads: [Int32]) {
        for index in 0..<Int32(steps.count) {
            let step = self[index]
            if !step.isWrite, step.previousWrite >= 0, isUsableRead(index) { checkRepeatedOwnAppends(index) }
            guard step.isWrite, step.previousWrite >= 0, isOrdered[Int(step.key)], isCommitted[Int(step.transaction)],
                self[step.previousWrite].position > step.position
            else { continue }
            let read = longestReads[Int(step.key)]
            let base: IsolationLevel.Base = outcomes[Int(step.transaction)] == .ok ? .readUncommitted : .readCommitted
            report("cyclic-versions", base, [step.transaction, self[read].transaction]) {
                "T1 appended \($0.text($0[step.previousWrite].value)) before \($0.text(step.value)), "
                    + "but a transaction \($0.describe(read: read, showing: step.value))"
            }
        }
    }

    /// Finds an append that stands both at the end of its transaction's read and among the elements before.
    private mutating func checkRepeatedOwnAppends(_ read: Int32) {
        let (step, list) = (self[read], elements(read))
        guard step.position < list.count else { return }
        if isOrdered[Int(step.key)] {
            var own = step.previousWrite
            while own >= 0, self[own].position >= step.position { own = self[own].previousWrite }
            if own >= 0 { reportDuplicate(self[own].value, in: read) }
        } else {
            for index in 0..<Int(step.position) {
                guard let own = write(of: list[index], to: step.key), own < read,
                    self[own].transaction == step.transaction
                else { continue }
                return reportDuplicate(list[index], in: read)
            }
        }
    }
}
