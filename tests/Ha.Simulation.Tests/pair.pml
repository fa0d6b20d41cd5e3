/* Epochs of two nodes with failover-without-fencing. commit.pml checks how one epoch forms and commits; this model
   checks which log wins when a node may form an epoch alone, at any moment and without proof (UnfencedPairRules).

   A log is the set of changes that it holds. Any step may be the last of its formation, as after a crash or a split.
   The claim: an epoch of both nodes starts with every acknowledged change.

   spin -a pair.pml && gcc -O2 -DSAFETY -o pan pan.c && ./pan -E -m100000

   Wrong variants:
   -DACCEPT   an epoch without proof accepts changes
   -DNOLEAD   an epoch with proof takes the next number
   -DNOGUARD  a node continues alone although it has promised a far higher epoch than it has adopted */

#define FORMATIONS 6
#define CHANGES 2
#define LEAD 8
#define MAX(a, b) ((a) > (b) -> (a) : (b))

short promised[2], logEpoch[2];
byte log[2], acknowledged, changes, formations, clock = 1;

/* The epoch of both nodes that is forming or active, and its base. */
short joint, joined[2];
byte base;

/* The logs that the promises describe. */
short offeredEpoch[2];
byte offered[2];

/* The active epoch of a node that is alone, if it accepts changes. */
short accepting[2];

#define IS_PROMISED (joint > 0 && joined[0] == joint && joined[1] == joint)
#define IS_IN(n) (promised[n] == joint && logEpoch[n] == joint)
#define IS_ACTIVE (IS_PROMISED && IS_IN(0) && IS_IN(1))
#define WINNER (offeredEpoch[0] > offeredEpoch[1] || (offeredEpoch[0] == offeredEpoch[1] && offered[0] >= offered[1]) -> 0 : 1)
#ifdef NOGUARD
#define MAY_ASSUME(n) true
#else
#define MAY_ASSUME(n) (promised[n] - logEpoch[n] < 2 * LEAD)
#endif

inline start_alone(n, number) {
    formations++;
    promised[n] = number;
    logEpoch[n] = promised[n];
    accepting[n] = 0
}

active [2] proctype node() {
    byte n = _pid;
    short next;
    do
    :: atomic { formations < FORMATIONS -> formations++; joint = MAX(promised[0], promised[1]) + 1 }
    :: atomic { joint > promised[n] ->
        promised[n] = joint;
        joined[n] = joint;
        offered[n] = log[n];
        offeredEpoch[n] = logEpoch[n];
        accepting[n] = 0;
        if
        :: IS_PROMISED -> base = offered[WINNER]
        :: else
        fi }
    :: atomic { IS_PROMISED && promised[n] == joint && logEpoch[n] < joint ->
        logEpoch[n] = joint;
        log[n] = base;
        assert(!IS_ACTIVE || (base & acknowledged) == acknowledged) }

    /* Both nodes must have a change before it is acknowledged. */
    :: atomic { IS_ACTIVE && changes < CHANGES && log[0] == log[1] -> log[n] = log[n] | (1 << changes); changes++ }
    :: atomic { IS_ACTIVE && log[1 - n] > log[n] -> log[n] = log[1 - n]; acknowledged = acknowledged | log[n] }

    /* Without proof. The node with the primary leads once after an epoch of both. */
    :: atomic { formations < FORMATIONS && MAY_ASSUME(n) ->
        if
        :: next = promised[n] + 1
        :: logEpoch[n] == joint -> next = MAX(promised[n] + 1, logEpoch[n] + LEAD)
        fi;
        start_alone(n, next + (next + n) % 2);
#ifdef ACCEPT
        accepting[n] = promised[n];
#endif
        next = 0 }

    /* With proof: the peer has shut down or is confirmed off, and this node lacks no acknowledged change. */
    :: atomic { formations < FORMATIONS && (log[n] & acknowledged) == acknowledged ->
        clock = clock + 2;
#ifdef NOLEAD
        next = promised[n] + 1;
#else
        next = MAX(promised[n] + 1 + 4 * LEAD, clock * 4 * LEAD);
#endif
        start_alone(n, next);
        next = 0;
        accepting[n] = promised[n];
        accepting[1 - n] = 0 }
    :: atomic { accepting[n] > 0 && changes < CHANGES ->
        log[n] = log[n] | (1 << changes);
        acknowledged = acknowledged | log[n];
        changes++ }
    od
}
