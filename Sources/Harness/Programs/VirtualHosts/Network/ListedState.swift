/// The states of TCP, by the numbers with which Linux reports them.
enum ListedState: Int {
    case established = 1
    case synSent, synReceived
    case finWait = 5
    case timeWait, closed, closeWait, lastAck, listening

    init(of connection: TCPConnection) {
        switch connection.state {
        case .connecting: self = .synSent
        case .accepting: self = .synReceived
        case .closed: self = .timeWait
        case .established where connection.hasPeerClosed: self = connection.isClosing ? .lastAck : .closeWait
        case .established: self = connection.isClosing ? .finWait : .established
        }
    }
}
