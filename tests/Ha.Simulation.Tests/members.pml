/* Membership changes on top of the commit protocol. commit.pml checks the steps of forming an epoch with fixed votes;
   here a formation is one step, so that five nodes and changing votes fit into memory.

   The first log entries change the set of voters. A node counts with the votes at its own commit index, which may lag. A
   change is proposed only when the previous one is committed, so an entry proves that its predecessor is committed.

   What must hold: the base of every epoch contains all committed entries.

   spin -a members.pml && gcc -O2 -DSAFETY -o pan pan.c && ./pan -E
   Wrong variants, each with an error: -DTWOATONCE (one entry changes two votes), -DSTALEVOTES (formation ignores the
   changes that a node holds but does not know to be committed). */

#define N 5
#define L 3        /* entries: two changes of the voters, then an ordinary one */
#define K 2        /* epochs */

/* The voters after I changes, one bit each: three nodes grow to five. */
#ifdef TWOATONCE
#define VOTERS(I) ((I) == 0 -> 7 : 31)
#else
#define VOTERS(I) ((I) == 0 -> 7 : ((I) == 1 -> 15 : 31))
#endif
#define BITS(S) (((S) & 1) + (((S) >> 1) & 1) + (((S) >> 2) & 1) + (((S) >> 3) & 1) + (((S) >> 4) & 1))
#define MAJORITY(S,I) (2 * BITS((S) & VOTERS(I)) > BITS(VOTERS(I)))
#define IN(S,M) (((S) >> (M)) & 1)

/* The changes have one fixed order, so a log is described by its length. */
byte length[N];
byte known[N];          /* each node's commit index */
byte epoch[N];          /* the epoch whose base each node adopted last; 0 for none */
byte members[K + 1];
byte assigned[K + 1];   /* the length of each epoch's log on its leader */
byte epochs;
byte committed;
byte set;
hidden byte n, best, enough;

#ifdef STALEVOTES
#define COUNTED(M) known[M]
#else
#define COUNTED(M) (length[M] > known[M] + 1 -> length[M] - 1 : known[M])
#endif
#define HAS(E,I,M) ((epoch[M] == (E) && length[M] >= (I)) << M)
#define HOLDERS(E,I) (HAS(E,I,0) | HAS(E,I,1) | HAS(E,I,2) | HAS(E,I,3) | HAS(E,I,4))

/* Every member checks the votes. The base is the log with the highest epoch, then the longest. */
inline form() {
  enough = 1; best = N;
  for (n : 0 .. N - 1) {
    if
    :: IN(set, n) ->
       enough = enough && MAJORITY(set, COUNTED(n));
       best = (best == N || epoch[n] > epoch[best] || (epoch[n] == epoch[best] && length[n] > length[best]) -> n : best)
    :: else
    fi
  }
  if
  :: enough ->
     assert(length[best] >= committed);
     epochs++; members[epochs] = set; assigned[epochs] = length[best];
     for (n : 0 .. N - 1) {
       if :: IN(set, n) -> epoch[n] = epochs; length[n] = assigned[epochs] :: else fi
     }
  :: else
  fi;
  set = 0
}

/* A commit in an epoch that has a successor would be missing from that successor's base. */
inline commit(M) {
  known[M]++;
  assert(epoch[M] == epochs || assigned[epochs] >= known[M]);
  committed = (known[M] > committed -> known[M] : committed)
}

#define STEPS(M) \
  :: d_step { epoch[M] > 0 && known[M] == assigned[epoch[M]] && known[M] < L -> assigned[epoch[M]]++ } \
  :: d_step { epoch[M] > 0 && length[M] < assigned[epoch[M]] -> length[M]++ } \
  :: d_step { epoch[M] > 0 && known[M] < length[M] && MAJORITY(HOLDERS(epoch[M], known[M] + 1), known[M]) -> commit(M) }

active proctype world() {
  do
  :: atomic { epochs < K -> select (set : 1 .. 31); d_step { form() } }
  STEPS(0) STEPS(1) STEPS(2) STEPS(3) STEPS(4)
  od
}
