public import Simulator

// Every callback of a checker has a default, so a mistyped one would compile and never be called. A checker therefore
// names its callbacks by conformances. Each `observes…` requirement has an available witness only if the conformance
// and the method are both present or both absent.

// MARK: - The checker's name

extension Checker {
    public static var isAttached: Bool { true }
}

extension Checker where Machine: Subject, Machine.PropertyChecker == NoChecker<Machine> {
    @available(*, unavailable, message: "nothing calls this checker: name it PropertyChecker, inside its subject")
    public static var isAttached: Bool { false }
}

// MARK: - Outputs

/// A checker that observes the outputs that leave the nodes, which is all that many checkers need, with
/// `didOutput(_:_:)`.
public protocol OutputChecker: Checker {}

extension OutputChecker where DidOutputResult == Void {
    public static var observesOutputs: Bool { true }
}

extension OutputChecker where DidOutputResult == MissingCallback {
    @available(*, unavailable, message: "implement didOutput(_:_:) with exactly these labels and its types")
    public static var observesOutputs: Bool { false }
}

extension Checker where DidOutputResult == MissingCallback {
    public static var observesOutputs: Bool { false }
}

extension Checker {
    @available(*, unavailable, message: "a checker with didOutput(_:_:) must conform to OutputChecker")
    public static var observesOutputs: Bool { true }
}

// MARK: - Steps

/// A checker that observes the effects of each step and the machines after it, with `didStep(_:at:in:)`.
public protocol StepChecker: Checker {}

extension StepChecker where DidStepResult == Void {
    public static var observesSteps: Bool { true }
}

extension StepChecker where DidStepResult == MissingCallback {
    @available(*, unavailable, message: "implement didStep(_:at:in:) with exactly these labels and its types")
    public static var observesSteps: Bool { false }
}

extension Checker where DidStepResult == MissingCallback {
    public static var observesSteps: Bool { false }
}

extension Checker {
    @available(*, unavailable, message: "a checker with didStep(_:at:in:) must conform to StepChecker")
    public static var observesSteps: Bool { true }
}

// MARK: - Hosts

/// A checker that observes each start, crash, pause and resumption of a node, with `didChange(_:at:in:)`.
public protocol HostChecker: Checker {}

extension HostChecker where DidChangeResult == Void {
    public static var observesHosts: Bool { true }
}

extension HostChecker where DidChangeResult == MissingCallback {
    @available(*, unavailable, message: "implement didChange(_:at:in:) with exactly these labels and its types")
    public static var observesHosts: Bool { false }
}

extension Checker where DidChangeResult == MissingCallback {
    public static var observesHosts: Bool { false }
}

extension Checker {
    @available(*, unavailable, message: "a checker with didChange(_:at:in:) must conform to HostChecker")
    public static var observesHosts: Bool { true }
}

// MARK: - Inputs

/// A checker that observes each input before a machine takes it, with `willStep(_:at:in:)`.
public protocol InputChecker: Checker {}

extension InputChecker where WillStepResult == Void {
    public static var observesInputs: Bool { true }
}

extension InputChecker where WillStepResult == MissingCallback {
    @available(*, unavailable, message: "implement willStep(_:at:in:) with exactly these labels and its types")
    public static var observesInputs: Bool { false }
}

extension Checker where WillStepResult == MissingCallback {
    public static var observesInputs: Bool { false }
}

extension Checker {
    @available(*, unavailable, message: "a checker with willStep(_:at:in:) must conform to InputChecker")
    public static var observesInputs: Bool { true }
}

// MARK: - Releases

/// A checker that observes each message and output that leaves a node, with `willRelease(_:at:in:)`.
public protocol ReleaseChecker: Checker {}

extension ReleaseChecker where WillReleaseResult == Void {
    public static var observesReleases: Bool { true }
}

extension ReleaseChecker where WillReleaseResult == MissingCallback {
    @available(*, unavailable, message: "implement willRelease(_:at:in:) with exactly these labels and its types")
    public static var observesReleases: Bool { false }
}

extension Checker where WillReleaseResult == MissingCallback {
    public static var observesReleases: Bool { false }
}

extension Checker {
    @available(*, unavailable, message: "a checker with willRelease(_:at:in:) must conform to ReleaseChecker")
    public static var observesReleases: Bool { true }
}

// MARK: - Storage

/// A checker that observes records becoming durable, with `didPersist(at:in:)`.
public protocol StorageChecker: Checker {}

extension StorageChecker where DidPersistResult == Void {
    public static var observesStorage: Bool { true }
}

extension StorageChecker where DidPersistResult == MissingCallback {
    @available(*, unavailable, message: "implement didPersist(at:in:) with exactly these labels and its types")
    public static var observesStorage: Bool { false }
}

extension Checker where DidPersistResult == MissingCallback {
    public static var observesStorage: Bool { false }
}

extension Checker {
    @available(*, unavailable, message: "a checker with didPersist(at:in:) must conform to StorageChecker")
    public static var observesStorage: Bool { true }
}

// MARK: - Losses

/// A checker that observes the loss of messages, with `didLose(_:from:to:in:)`.
public protocol LossChecker: Checker {}

extension LossChecker where DidLoseResult == Void {
    public static var observesLosses: Bool { true }
}

extension LossChecker where DidLoseResult == MissingCallback {
    @available(*, unavailable, message: "implement didLose(_:from:to:in:) with exactly these labels and its types")
    public static var observesLosses: Bool { false }
}

extension Checker where DidLoseResult == MissingCallback {
    public static var observesLosses: Bool { false }
}

extension Checker {
    @available(*, unavailable, message: "a checker with didLose(_:from:to:in:) must conform to LossChecker")
    public static var observesLosses: Bool { true }
}

// MARK: - Injections

/// A checker that observes the messages that a Byzantine node sends but its machine did not, with
/// `willInject(_:by:from:to:in:)`.
public protocol InjectionChecker: Checker {}

extension InjectionChecker where WillInjectResult == Void {
    public static var observesInjections: Bool { true }
}

extension InjectionChecker where WillInjectResult == MissingCallback {
    @available(
        *, unavailable, message: "implement willInject(_:by:from:to:in:) with exactly these labels and its types"
    )
    public static var observesInjections: Bool { false }
}

extension Checker where WillInjectResult == MissingCallback {
    public static var observesInjections: Bool { false }
}

extension Checker {
    @available(*, unavailable, message: "a checker with willInject(_:by:from:to:in:) must conform to InjectionChecker")
    public static var observesInjections: Bool { true }
}

// MARK: - Twins

/// A checker that observes the steps of a Byzantine node's twin, with `twinDidStep(_:at:in:)`.
public protocol TwinChecker: Checker {}

extension TwinChecker where TwinDidStepResult == Void {
    public static var observesTwins: Bool { true }
}

extension TwinChecker where TwinDidStepResult == MissingCallback {
    @available(*, unavailable, message: "implement twinDidStep(_:at:in:) with exactly these labels and its types")
    public static var observesTwins: Bool { false }
}

extension Checker where TwinDidStepResult == MissingCallback {
    public static var observesTwins: Bool { false }
}

extension Checker {
    @available(*, unavailable, message: "a checker with twinDidStep(_:at:in:) must conform to TwinChecker")
    public static var observesTwins: Bool { true }
}
