/// Determines this process's shard from a job scheduler's environment variables.
enum ShardVariables {
    /// The maximum number of shards.
    static let maxShards: UInt64 = 1 << 32

    /// The index of this process's shard, from 0, and the number of shards.
    ///
    /// Each task of a Slurm array is one shard. Slurm counts only the tasks of one submission, and an array that does
    /// not start at 0 or has gaps may be a rerun of some shards. Such an array needs `MESH_SHARDS`, and its task ids
    /// are then shard indices from 0. Each pod of a Kubernetes Indexed Job is one of `MESH_SHARDS` shards.
    ///
    /// - Throws: `UsageError` if no scheduler set the variables, or their values are invalid.
    static func shard(_ environment: [String: String]) throws -> (index: UInt64, of: UInt64) {
        func number(_ name: String) throws -> UInt64? {
            guard let text = environment[name] else { return nil }
            guard let number = UInt64(text), number <= maxShards else {
                throw UsageError("--shard auto: \(name) is \"\(text)\", not a number")
            }
            return number
        }
        let (slurm, kubernetes) = ("SLURM_ARRAY_TASK_ID", "JOB_COMPLETION_INDEX")
        // Neither Kubernetes nor a partial Slurm array provides the total number of shards.
        let count = try number("MESH_SHARDS")
        let shard: (name: String, index: UInt64, of: UInt64)
        if let id = try number(slurm), let count {
            shard = (slurm, id, count)
        } else if let id = try number(slurm) {
            let step = max(try number("SLURM_ARRAY_TASK_STEP") ?? 1, 1)
            let all = try number("SLURM_ARRAY_TASK_COUNT")
            let last = try number("SLURM_ARRAY_TASK_MAX")
            let beginsAtZero = try number("SLURM_ARRAY_TASK_MIN") ?? 0 == 0
            guard beginsAtZero, last.map({ $0 / step + 1 == all }) ?? true else {
                throw UsageError(
                    "--shard auto: this Slurm array does not begin at 0 or has gaps, so it may be a part of a campaign",
                    hint: "set MESH_SHARDS to the total number of shards, or submit --array=0-7")
            }
            guard let all, id % step == 0 else {
                throw UsageError(
                    "--shard auto: \(slurm) is \(id), but its index in the array is unknown",
                    hint: "set MESH_SHARDS to the number of shards; ids then start at 0")
            }
            shard = (slurm, id / step, all)
        } else if let id = try number(kubernetes) {
            guard let count else {
                throw UsageError(
                    "--shard auto: \(kubernetes) is set, but MESH_SHARDS is not",
                    hint: "set MESH_SHARDS to the number of completions of the Job")
            }
            shard = (kubernetes, id, count)
        } else {
            throw UsageError(
                "--shard auto: neither \(slurm) nor \(kubernetes) is set",
                hint: "this is neither a task of a Slurm array nor a pod of an Indexed Job: write --shard 1/8")
        }
        guard shard.index < shard.of else {
            throw UsageError(
                "--shard auto: \(shard.name) selects shard \(shard.index + 1) of \(shard.of)",
                hint: "the array has gaps: set MESH_SHARDS, and use ids from 0")
        }
        return (shard.index, shard.of)
    }
}
