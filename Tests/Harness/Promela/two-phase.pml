/* The states and transitions of Tests/Harness/ModelCheckingTests/Models/TwoPhase.swift, for SPIN. */
#define N 8
#define WORKING 0
#define PREPARED 1
#define COMMITTED 2
#define ABORTED 3

byte state[N], manager, prepared, sentPrepared;
bool anyCommitted, anyAborted;

proctype resource(byte r) {
end:
    do
    :: d_step { state[r] == WORKING -> state[r] = PREPARED; sentPrepared = sentPrepared | 1 << r }
    :: d_step { state[r] == WORKING -> state[r] = ABORTED; anyAborted = true; assert(!anyCommitted) }
    :: d_step { manager == COMMITTED -> state[r] = COMMITTED; anyCommitted = true; assert(!anyAborted) }
    :: d_step { manager == ABORTED -> state[r] = ABORTED; anyAborted = true; assert(!anyCommitted) }
    :: d_step { sentPrepared >> r & 1 -> if :: manager == WORKING -> prepared = prepared | 1 << r :: else fi }
    od
}

init {
    byte r;
    atomic { for (r : 0 .. N - 1) { run resource(r) } }
end:
    do
    :: d_step { manager == WORKING && prepared == (1 << N) - 1 -> manager = COMMITTED }
    :: d_step { manager == WORKING -> manager = ABORTED }
    od
}
