import MeshCore
package import MeshWebRTC

extension WebRTCRoom {
    /// The room that a node enters, and how it makes its WebRTC connections.
    public struct Settings: Sendable {
        /// Who carries offers, answers and candidates to a peer that no link leads to yet.
        public enum Signalling: Hashable, Sendable {
            /// The hubs that the link names.
            case hub
            /// The application, by ``WebRTCRoom/signals`` and ``WebRTCRoom/receive(_:)``.
            ///
            /// Without `trickles`, an offer or an answer waits for its candidates and contains them.
            case manual(trickles: Bool)
        }

        /// The link that `mesh hub` prints, or an invitation for the role ``WebRTCRoom/Role/member``; keep it secret.
        public var link: String
        /// STUN and TURN servers besides those of the hub; none by default.
        ///
        /// Write them as `stun:HOST:PORT` or `turn:USER:PASSWORD@HOST:PORT`, the latter also with `?transport=tcp`.
        public var iceServers: [String] = []
        /// The local IP addresses to offer; by default those of all interfaces.
        public var addresses: [String] = []
        /// The local UDP ports, of which each connection takes one; by default any.
        public var ports: ClosedRange<UInt16>?
        public var signalling: Signalling = .hub
        /// A PEM file with certificates to trust for `wss:` hubs, besides those of the system.
        public var hubAuthorityFile: String?

        public init(link: String) { self.link = link }

        /// The time from an offer to a link; people may need minutes to carry the signals.
        var attemptTimeout: Interval { signalling == .hub ? .seconds(15) : .seconds(600) }

        /// Checks the settings of connections, and loads the libraries.
        package func connectionSettings() throws(MeshError) -> PeerConnection.Settings {
            var settings = PeerConnection.Settings()
            for address in addresses where SocketAddress(Address(host: address, port: 0))?.isWildcard ?? true {
                throw .configuration("WebRTC needs the IP address of an interface, not \"\(Bytes(address))\"")
            }
            guard ports?.lowerBound != 0 else { throw .configuration("the ports for WebRTC start at 1") }
            (settings.addresses, settings.ports) = (addresses, ports)
            settings.trickles = signalling != .manual(trickles: false)
            do throws(WebRTCError) {
                for url in iceServers { settings.servers.append(try ICEServer(url)) }
                try ConnectionThread.shared()
            } catch {
                throw .configuration(error.description)
            }
            return settings
        }
    }
}
