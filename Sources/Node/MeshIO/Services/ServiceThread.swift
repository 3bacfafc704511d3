package import MeshCore
import MeshServices

/// Opens the log of a service, and runs its loop.
package enum ServiceThread {
    /// Runs a service on the calling thread until the node stops.
    ///
    /// - Returns: The disk failure that ended it earlier.
    static func run<Machine: ServiceMachine>(_ service: Service<Machine>) -> FileError? {
        guard let connection = service.host.connection else { return nil }
        do throws(FileError) {
            if service.definition.keepsLog, let path = service.host.folder(of: service.definition.name) {
                let log = try openLog(at: path, of: service)
                let folder = log.folder
                try folder.beginWatching()
                var loop = ServiceLoop(service, connection, log, watching: folder)
                try loop.run()
            } else {
                var loop = ServiceLoop(service, connection, VolatileRecordStore(), watching: nil)
                try loop.run()
            }
            return nil
        } catch {
            return error
        }
    }

    /// Returns the settings of a service's log, which is smaller than the node's own.
    package static func logSettings(_ storage: Storage.Settings) -> Storage.Settings {
        var settings = storage
        settings.segmentBytes = min(settings.segmentBytes, 8 << 20)
        settings.snapshotAfterBytes = min(settings.snapshotAfterBytes, 16 << 20)
        return settings
    }

    private static func openLog<Machine: ServiceMachine>(
        at path: String, of service: Service<Machine>
    ) throws(FileError) -> LogDriver<Machine.Stable> {
        let settings = logSettings(service.host.configuration.storage)
        let refusal: FileError
        do throws(FileError) { return try LogDriver(opening: path, settings: settings) } catch { refusal = error }
        // The log of a newer release is intact, and must stay so.
        guard case .storage(_, let damage) = refusal, case .damaged = damage, !damage.isNewer,
            Machine.Stable.amnesia != nil
        else { throw refusal }
        let log = try LogDriver<Machine.Stable>(salvaging: path, settings: settings)
        let name = service.definition.name
        service.host.configuration.problems.raise(
            .serviceLogDamaged, subject: name, severity: .warning,
            "the log of \(name) was damaged (\(path): \(damage)); it continues without the records after the damage, "
                + "and the other replicas supply those that they have; check the disk")
        return log
    }
}
