;;; mesh-mode.el --- Scenarios of Mesh  -*- lexical-binding: t -*-

(defvar mesh-command "mesh"
  "The program that knows the language: `mesh', or one with protocols of its own.")

(defconst mesh-sections '("scenario" "about" "format" "seed" "seeds" "duration" "budget" "cluster" "network" "disk" "workload" "timeline" "fault-model" "steps" "vary" "measure" "expect"))
(defconst mesh-checkers '("raft-safety" "raft-election-safety" "raft-leader-append-only" "raft-log-matching" "raft-leader-completeness" "raft-state-machine-safety" "raft-monotonic" "raft-durability" "raft-single-vote" "raft-vote-persisted" "raft-quorum-commit" "raft-one-change" "raft-committed-stays" "raft-order" "raft-match" "raft-no-lost-write" "raft-no-storm" "raft-settles" "raft-stability" "membership-safety" "swim-safety" "swim-transitions" "swim-incarnations" "linearizable" "exactly-once" "cluster-recovers" "swim-completeness" "swim-accuracy" "swim-stability" "swim-no-resurrection" "swim-contradiction" "swim-silence" "swim-metadata" "swim-copies" "swim-patience" "gossip-safety" "gossip-one-value" "gossip-monotonic" "gossip-durability" "gossip-no-resurrection" "gossip-convergence" "gossip-no-lost-write" "gossip-stability" "broadcast-safety" "broadcast-once" "broadcast-sent" "broadcast-path" "broadcast-hops" "broadcast-direct" "broadcast-reaches-all" "broadcast-stability" "plumtree-tree"))
(defconst mesh-words '("about" "active" "active-walk" "adaptive" "add" "after" "aimed" "alive" "all" "always" "among" "answers" "any" "anyone" "apply-batch" "apply-size" "as" "asleep" "at" "attempts" "audit" "back" "bandwidth" "batch" "batch-size" "beat" "before" "bimodal" "bit-rot" "bridge" "broadcast" "broadcasts" "budget" "busy" "but" "by" "bytes" "byzantine" "capacity" "cas" "caught" "change" "changes" "chaos" "check-quorum" "checks" "cleanly" "clear" "clients" "clock" "clog" "clogs" "cluster" "commit" "committed" "compare" "comparisons" "confirmed" "considers" "consistency" "constant" "contacts" "converged" "convergence" "copies" "corrupt" "crash" "crashed" "crashes" "creates" "cut" "cuts" "dates" "dead" "deaths" "degrade" "degree" "delay" "delete" "deliver" "deliveries" "delivery" "demote" "depth" "describe" "detection" "digest" "direct" "disk" "disk-faults" "downgrade" "drift" "drift-limit" "duplicate" "duplicates" "duration" "elected" "election" "election-timeout" "elections" "empty-values" "end" "ended" "entries" "events" "every" "everything" "everywhere" "expect" "expires" "explicitly" "exponential" "failed" "failed-fsyncs" "failed-reads" "failed-writes" "failure" "failures" "false" "fanout" "far" "fast" "fault" "fault-model" "faults" "faults-per-round" "file-system" "fires" "flaps" "flipped" "flipped-reads" "flipped-writes" "follower" "followers" "for" "format" "forward-limit" "from" "fsync" "full" "full-disks" "get" "gossip" "gossip-fanout" "gossip-interval" "graft" "graft-retry" "halves" "heal" "healthy" "heartbeat" "hop" "hyparview" "image-after" "in" "index" "indirect" "inflight" "inflight-size" "installed" "interval" "is" "isolate" "jitter" "joint" "jump" "keep" "keep-limit" "key-limit" "keys" "kill" "know" "known" "knows" "kv" "last" "lasting" "latency" "lazy" "leader" "leaderless" "leadership" "learner" "lease-drift" "leave" "left" "length" "lifeguard" "link" "log" "lognormal" "losing" "loss" "lost" "lying" "lying-fsyncs" "majority" "max" "mean" "measure" "membership" "mesh" "message-limit" "messages" "min" "minority" "misdirected" "misdirected-reads" "misdirected-writes" "mix" "model" "network" "never" "newest" "no" "no-op" "nobody" "node" "nodes" "nowhere" "of" "off" "offer" "on" "one" "only" "overlay" "own" "p50" "p90" "p99" "partition" "partitions" "parts" "passive" "passive-walk" "pause" "paused" "pauses" "payload" "payload-limit" "pct" "pending-limit" "per" "period" "phi" "plumtree" "plus" "pre-vote" "preempt" "previous" "prints" "priority" "probe-timeout" "process" "progress" "promotable" "promote" "promotion-distance" "proposals" "propose" "push" "push-interval" "put" "queue" "quiesce-after" "raft" "random" "rate" "reach" "read" "read-limit" "reads" "receipt" "receives" "recovery" "refusals" "refused" "refuted" "region" "rejoin" "remove" "renames" "reorder" "repair" "request" "reseed" "rest" "restart" "restart-after" "restarted" "restarts" "resume" "resumed" "retention" "retransmit" "retry" "ring" "roll" "root-life" "rounds" "route-limit" "rumors" "run" "salvage" "save" "scenario" "schedule" "second" "sector" "seed" "seeds" "seen" "seen-limit" "segment" "send" "sends" "session-limit" "sessions" "set" "share" "shuffle" "shuffle-active" "shuffle-passive" "silence" "skew" "sleep-limit" "slow" "slowdowns" "snapshot" "snapshot-after" "snapshot-after-size" "snapshot-chunk" "snapshot-limit" "snapshot-window" "snapshots" "sometimes" "somewhere" "spikes" "stall" "stalls" "start" "started" "starts" "steps" "stopped" "storage" "stores" "subscribe" "survivable" "survives" "suspect" "suspected" "suspicion" "suspicions" "swim" "symbols" "sync" "syncs" "taken" "term" "threshold" "time" "timeline" "timeout" "timer" "times" "to" "torn" "torn-writes" "trailing" "transfer" "transfers" "truncates" "ttl" "unapplied" "unclog" "uncommitted" "uncut" "undeliverable" "uniform" "unknown" "unlinks" "unrestricted" "unsynced" "until" "upgrade" "value-limit" "values" "vary" "voter" "voters" "when" "whenever" "wiped" "withheld" "within" "witness" "workload" "write" "writes" "yield" "zipf"))

(defvar mesh-mode-syntax-table
  (let ((table (make-syntax-table)))
    (modify-syntax-entry ?# "<" table)
    (modify-syntax-entry ?\n ">" table)
    (dolist (character '(?- ?. ?_ ?/ ?%)) (modify-syntax-entry character "_" table))
    table))

(defvar mesh-font-lock-keywords
  `((,(concat "^\\s-*" (regexp-opt mesh-sections 'symbols)) . font-lock-keyword-face)
    (,(regexp-opt mesh-checkers 'symbols) . font-lock-function-name-face)
    ("\\_<n[0-9]+\\_>" . font-lock-variable-name-face)
    (,(regexp-opt mesh-words 'symbols) . font-lock-builtin-face)
    ("\\_<[a-z][a-z-]*\\.[a-zA-Z][a-zA-Z-]*\\_>" . font-lock-type-face)
    ("\\(?:^\\|[^a-zA-Z0-9_.-]\\|\\.\\.\\)\\([0-9]+\\(?:\\.[0-9]+\\)?[a-zA-Z%/µ]*\\)" 1 font-lock-constant-face)))

;;;###autoload
(define-derived-mode mesh-mode prog-mode "Mesh"
  "Scenarios of Mesh."
  (setq-local comment-start "# ")
  (setq-local indent-line-function #'indent-relative)
  (setq-local font-lock-defaults '(mesh-font-lock-keywords)))

;;;###autoload
(add-to-list 'auto-mode-alist '("\\.mesh\\'" . mesh-mode))

(defvar eglot-server-programs)
(with-eval-after-load 'eglot
  (add-to-list 'eglot-server-programs (cons 'mesh-mode (lambda (&rest _) (list mesh-command "language-server")))))

(provide 'mesh-mode)
;;; mesh-mode.el ends here
