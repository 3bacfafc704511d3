/* The states of Tests/Harness/ModelCheckingTests/Models/Paxos.swift with unlimited duplicates and instant disks, for SPIN.
   Sent messages stay in flight, so each is a variable that is 0 until it is sent. Ballots and values count from 1. */
#define PROPOSERS 3
#define ACCEPTORS 3
#define PREPARING 0
#define ACCEPTING 1
#define IDLE 2
#define LINK (p * ACCEPTORS + a)

byte phase[PROPOSERS], voters[PROPOSERS], heard[PROPOSERS], proposal[PROPOSERS];
byte promised[ACCEPTORS], ballot[ACCEPTORS], value[ACCEPTORS];
/* A promise is 64 + 8 * ballot + value. */
byte promise[PROPOSERS * ACCEPTORS];
bool accepted[PROPOSERS * ACCEPTORS];
byte chosen;

#define HAS_QUORUM (((voters[p] & 1) + (voters[p] >> 1 & 1) + (voters[p] >> 2 & 1)) * 2 > ACCEPTORS)

proctype link(byte p; byte a) {
end:
    do
    :: d_step { p + 1 > promised[a] -> promised[a] = p + 1; promise[LINK] = 64 + 8 * ballot[a] + value[a] }
    :: d_step {
        promise[LINK] && phase[p] == PREPARING ->
        if
        :: (promise[LINK] >> 3 & 7) > heard[p] -> heard[p] = promise[LINK] >> 3 & 7; proposal[p] = promise[LINK] & 7
        :: else
        fi;
        voters[p] = voters[p] | 1 << a;
        if :: HAS_QUORUM -> voters[p] = 0; phase[p] = ACCEPTING :: else fi
    }
    :: d_step {
        phase[p] != PREPARING && p + 1 >= promised[a] && p + 1 > ballot[a] ->
        promised[a] = p + 1; ballot[a] = p + 1; value[a] = proposal[p]; accepted[LINK] = true
    }
    :: d_step {
        accepted[LINK] && phase[p] == ACCEPTING ->
        voters[p] = voters[p] | 1 << a;
        if
        :: HAS_QUORUM -> voters[p] = 0; phase[p] = IDLE; assert(!chosen || chosen == proposal[p]); chosen = proposal[p]
        :: else
        fi
    }
    od
}

init {
    byte p, a;
    atomic {
        for (p : 0 .. PROPOSERS - 1) {
            proposal[p] = p + 1;
            for (a : 0 .. ACCEPTORS - 1) { run link(p, a) }
        }
    }
}
