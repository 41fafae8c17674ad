/*
 * One ref after a disaster: a voter whose disk is rolled back and which then catches up, and a forced
 * recovery after which the old voters may return. The rules are those of packages/core/src/refs/README.md.
 * Settlements and reconfiguration are left to ref.pml, so every record has one predecessor.
 */
#include "common.pml"

#ifndef RECORDS
#define RECORDS 3
#endif
#ifndef SIZE
#define SIZE 3
#endif
/* The disasters that may happen, each at most once. */
#ifndef ROLLBACK
#define ROLLBACK 0
#endif
#ifndef RECOVERY
#define RECOVERY 0
#endif
/* For five voters: a rollback always leaves an empty disk, and only unanimous records are final. */
#ifndef REDUCED
#define REDUCED 0
#endif

/* Node 0 is the one that is rolled back. Node SIZE proposes but never votes. */
#define ALL (BIT(SIZE) - 1)
#define ROSTER (BIT(SIZE + 1) - 1)

/* Record 0 stands for "none". Sets of records and nodes are bit masks. */
byte records;
byte sequence[RECORDS + 1];
bit epoch[RECORDS + 1];
byte ancestors[RECORDS + 1];
byte votes[RECORDS + 1];      /* the receipts that exist anywhere; a rollback does not revoke them */
byte confirmations[RECORDS + 1];
byte committed, final;
byte survivors, since;        /* the voters and the first sequence of epoch 1 */

/* A node's disk: its last vote, its latest committed record, and all records that it has stored. */
byte vote[SIZE + 1];
byte best[SIZE + 1];
byte entry[SIZE + 1];

/* Node 0. The snapshot starts empty, which is also what damage leaves. */
byte savedVote, savedBest, savedEntry;
bit isRolledBack, isBehind;
byte copied, floor;

hidden byte i, j, later, ok, highest, quorum, visible;

#define EACH(r) for (r : 1 .. records)
#define RANK(r) (epoch[r] * 16 + sequence[r])
#define GROUP(r) (epoch[r] -> survivors : ALL)
#define MAJORITY(nodes, group) (2 * COUNT((nodes) & (group)) > COUNT(group))
/* So many voters other than node 0 that they intersect every majority, even one that includes node 0. */
#define BLOCKING(nodes, group) (COUNT((nodes) & (group) & ~1) >= COUNT(group) - COUNT(group) / 2)
#ifdef BEHIND_VOTER_READS
#define COUNTING ALL
#else
#define COUNTING (ALL - isBehind)
#endif

/* rules/entry.ts, without the history of roots, which is bounded. */
#ifdef IGNORES_RECOVERY_POINT
#define IS_FORK(r, of) (sequence[r] >= sequence[of])
#else
#define IS_FORK(r, of) (sequence[r] >= since)
#endif

inline check() {
  EACH(i) {
    IF HAS(final, i) THEN confirmations[i] = 0 FI;
    EACH(j) {
      IF HAS(committed, i) && HAS(committed, j) && i != j && RANK(i) <= RANK(j) THEN
        IF epoch[i] == epoch[j] THEN INVARIANT(agreement, HAS(ancestors[j], i)) FI;
        IF epoch[i] != epoch[j] THEN
          INVARIANT(fork_detection, IS_FORK(i, j) != HAS(ancestors[j], i));
          WITNESS(fork, IS_FORK(i, j));
          WITNESS(returning_majority, sequence[i] > sequence[j])
        FI
      FI
    };
    /* Every majority of the voters that count has a member that shows a final record or a later one. */
    IF HAS(final, i) THEN
      quorum = 0;
      for (j : 0 .. SIZE - 1) {
        visible = RANK(best[j]) >= RANK(i) || HAS(entry[j], i);
        EACH(later) { visible = visible || (HAS(entry[j], later) && RANK(later) > RANK(i)) };
        IF !visible THEN quorum = quorum | BIT(j) FI
      };
      INVARIANT(real_time_order, !MAJORITY(quorum & COUNTING, GROUP(i)))
    FI
  }
}

inline learn(n, r) {
  entry[n] = entry[n] | BIT(r);
  IF RANK(r) > RANK(best[n]) THEN best[n] = r FI
}

/* The proposer stores the record, and the committed predecessor that it is drafted from. */
inline draft(n, predecessor) {
  records++;
  sequence[records] = sequence[predecessor] + 1;
  epoch[records] = epoch[predecessor];
  ancestors[records] = ancestors[predecessor] | BIT(predecessor);
  entry[n] = entry[n] | BIT(records)
}

/* `cairn recover` on the survivor `n`. */
inline recover(n, voters) {
  j = best[n];
#ifdef RECOVERS_FROM_RIVAL
  IF RANK(vote[n]) > RANK(j) THEN j = vote[n] FI;
#endif
  draft(n, j);
  epoch[records] = 1;
  since = sequence[records];
  survivors = voters
}

inline judge(n, r) {
  ok = HAS(GROUP(r), n) && RANK(r) > RANK(vote[n]) && RANK(r) > RANK(best[n]);
  IF n == 0 && !(epoch[r] && sequence[r] == since) THEN
    ok = ok && !isBehind && (sequence[r] >= floor || BLOCKING(votes[r], GROUP(r)));
    WITNESS(vote_below_floor, ok && sequence[r] < floor);
    WITNESS(vote_after_catch_up, ok && isRolledBack && sequence[r] >= floor)
  FI;
  IF ok THEN
    vote[n] = r;
    votes[r] = votes[r] | BIT(n);
    entry[n] = entry[n] | BIT(r);
    EACH(i) { IF HAS(ancestors[r] & committed, i) THEN learn(n, i) FI };
    IF MAJORITY(votes[r], GROUP(r)) THEN committed = committed | BIT(r) FI;
    IF votes[r] == GROUP(r) THEN final = final | BIT(r) FI;
    check()
  FI
}

inline confirm(n, r) {
  learn(n, r);
  IF n != 0 || !isBehind THEN confirmations[r] = confirmations[r] | BIT(n) FI;
  IF MAJORITY(confirmations[r], GROUP(r)) THEN final = final | BIT(r) FI;
  check()
}

inline rollBack() {
  vote[0] = savedVote; best[0] = savedBest; entry[0] = savedEntry;
  savedVote = 0; savedBest = 0; savedEntry = 0;
  isRolledBack = true;
#ifndef SKIPS_CATCH_UP
  isBehind = true;
#endif
  /* A record that no other node has stored is lost with the connections of the run that proposed it. */
  highest = entry[0];
  for (j : 1 .. SIZE) { highest = highest | entry[j] };
  EACH(i) { IF !HAS(highest, i) THEN votes[i] = 0; sequence[i] = 0 FI };
  check()
}

/* Copies are taken one at a time, while the others go on voting. */
inline copy(n) {
  copied = copied | BIT(n);
  entry[0] = entry[0] | entry[n];
  learn(0, best[n])
}

inline finishCatchUp() {
  ok = best[0] != 0;
  highest = 0;
  floor = 0;
  EACH(i) {
    IF HAS(entry[0], i) && RANK(i) >= RANK(best[0]) THEN
#ifdef COPIES_TOO_FEW
      ok = ok && MAJORITY(copied | 1, GROUP(i));
#else
      ok = ok && (BLOCKING(copied, GROUP(i)) || (GROUP(i) & ~copied) <= 1);
#endif
      highest = MAX(highest, sequence[i]);
      IF i != best[0] THEN floor = highest + 1 FI
    FI
  };
#ifndef IGNORES_OFFLINE_PROPOSER
  IF (copied | 1) != ROSTER THEN floor = highest + 2 FI;
#endif
  if
  :: ok -> isBehind = false; copied = 0; WITNESS(no_floor, floor == 0); check()
  :: else -> floor = 0
  fi
}

/* Symmetry reduction: of the interchangeable nodes 1 to SIZE - 1, the lower one acts first. */
#define IS_NEXT(n) (n < 2 || n == SIZE || entry[n - 1] != BIT(1) || HAS(copied | survivors, n - 1))

active proctype protocol() {
  byte n, r;
  d_step {
    draft(0, 0);
    ancestors[1] = 0; votes[1] = ALL; committed = BIT(1); final = BIT(1);
    for (n : 0 .. SIZE) { learn(n, 1); vote[n] = 1 };
    n = 0
  };
end:
  do
  :: atomic {
       CHOOSE(n, 0, SIZE);
       CHOOSE(r, 1, records);
       if
       :: IS_NEXT(n) && records < RECORDS && HAS(committed, r) && !(n == 0 && isBehind) ->
            d_step { learn(n, r); draft(n, r) }
       :: IS_NEXT(n) && n < SIZE && sequence[r] != 0 && vote[n] != r -> d_step { judge(n, r); skip }
       :: IS_NEXT(n) && n < SIZE && HAS(committed & ~final, r) && !REDUCED -> d_step { confirm(n, r); skip }
       :: IS_NEXT(n) && isBehind && n != 0 && !HAS(copied, n) -> d_step { copy(n); skip }
       :: else -> skip
       fi;
       n = 0; r = 0
     }
  :: d_step {
       ROLLBACK && !REDUCED && !isRolledBack && savedBest == 0;
       savedVote = vote[0]; savedBest = best[0]; savedEntry = entry[0]
     }
  :: d_step { ROLLBACK && !isRolledBack && survivors != 1; rollBack(); skip } /* a sole voter has no backup */
  :: d_step { isBehind; finishCatchUp(); skip }
  :: atomic {
       RECOVERY && survivors == 0 && records < RECORDS;
       /* One or two nodes survive, and one of them runs the command. */
       CHOOSE(r, 1, ALL);
       CHOOSE(n, 0, SIZE - 1);
       d_step { IF COUNT(r) <= 2 && HAS(r, n) && best[n] != 0 THEN recover(n, r) FI; n = 0; r = 0 }
     }
  od
}
