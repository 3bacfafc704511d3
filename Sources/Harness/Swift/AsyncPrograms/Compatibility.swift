// The names and signatures of released commits that have been replaced; see `docs/upgrading.md`.

@available(*, deprecated, renamed: "PendingReplies")
public typealias Answers = PendingReplies
@available(*, deprecated, renamed: "EmptySettings")
public typealias Unsettled = EmptySettings
