package import CommandSupport
package import Scenarios

extension ExitStatus {
    package init(_ verdict: Verdict) {
        switch verdict {
        case .held: self = .success
        case .broken: self = .failure
        case .unknown: self = .unknown
        }
    }
}
