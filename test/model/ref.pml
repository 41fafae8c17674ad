/*
 * One ref: creation, successors, settlements, reconfiguration, finality and quorum reads.
 * The names and rule numbers are those of packages/core/src/refs/README.md.
 *
 * Records are never removed, and any record may reach any voter at any time, or never. That covers the
 * loss, delay, duplication and reordering of messages, and with it every partition and pause.
 */
#include "common.pml"

#ifndef RECORDS
#define RECORDS 4
#endif
/* Voters per configuration. */
#ifndef SIZE
#define SIZE 3
#endif
/* With one more node, a record chooses between two configurations whose majorities need not intersect. */
#ifndef NODES
#define NODES SIZE
#endif
#ifndef CREATED
#define CREATED 0
#endif
#define CONFIGURATIONS (NODES - SIZE + 1)
#define MEMBERS(c) ((BIT(SIZE) - 1) << (c))

/* Record 0 stands for "none". Sets of records, nodes and configurations are bit masks. */
byte records;
byte rank[RECORDS + 1];
byte predecessors[RECORDS + 1];
byte ancestors[RECORDS + 1];
byte base[RECORDS + 1];       /* the committed record that its value was computed from */
byte groups[RECORDS + 1];     /* `voters` */
byte electorate[RECORDS + 1];
byte votes[RECORDS + 1];
byte confirmations[RECORDS + 1];
byte committed, final;

/* A node's disk. A crash loses everything else, so the voter is modelled as never knowing more. */
byte vote[NODES];
byte best[NODES];

hidden byte i, j, ok, found, lowest;

#define IS_SETTLEMENT(r) (SEVERAL(predecessors[r]))
#define HAS_FAST_PATH(r) (predecessors[r] != 0 && !IS_SETTLEMENT(r))
#define VOTERS(r) ((HAS(groups[r], 0) -> MEMBERS(0) : 0) | (HAS(groups[r], 1) -> MEMBERS(1) : 0))
#define MAJORITY(nodes, c) (2 * COUNT((nodes) & MEMBERS(c)) > SIZE)
#define IN_EACH(nodes, cs) ((!HAS(cs, 0) || MAJORITY(nodes, 0)) && (!HAS(cs, 1) || MAJORITY(nodes, 1)))
#define IN_ANY(nodes, cs) ((HAS(cs, 0) && MAJORITY(nodes, 0)) || (HAS(cs, 1) && MAJORITY(nodes, 1)))
#define EACH(r) for (r : 1 .. records)

inline check() {
  EACH(i) {
    IF HAS(final, i) THEN confirmations[i] = 0 FI;
    EACH(j) {
      IF HAS(committed, i) && HAS(committed, j) && i != j && rank[i] <= rank[j] THEN
        INVARIANT(agreement, rank[i] != rank[j]);
        INVARIANT(chain, HAS(ancestors[j], i));
        found = j;
        do :: rank[found] > rank[i] -> found = base[found] :: else -> break od;
        INVARIANT(durability, found == i || !HAS(final, i));
        WITNESS(superseded_commit, found != i);
        WITNESS(nested_settlement, IS_SETTLEMENT(j) && IS_SETTLEMENT(i));
        WITNESS(reconfiguration, groups[j] == 2 && groups[i] == 1)
      FI
    };
    WITNESS(joint_quorum, HAS(final, i) && groups[i] == 3);
    WITNESS(final_settlement, HAS(final, i) && IS_SETTLEMENT(i))
  }
}

/* Whether settlement `s` was computed from something older than the committed record `c`. */
inline supersedes(s, c) {
  found = false;
  EACH(j) { found = found || (IS_SETTLEMENT(s) && HAS(predecessors[s], j) && j != c && rank[j] <= rank[c]) }
}

/* rules/draft.ts. The writer knows the committed record `b` and the rivals `heads`, however stale. */
inline draft(b, heads, next) {
  ok = true;
  lowest = 0;
  EACH(i) {
    IF HAS(heads, i) THEN
      ok = ok && rank[i] > rank[b] && (ancestors[i] & heads) == 0 && rank[base[i]] <= rank[b];
      IF rank[i] == rank[b] + 1 THEN lowest = lowest | BIT(i) FI;
#ifndef SETTLES_UNCONTESTED
      /* A rival that may still get every vote is finished, not settled. */
      found = !HAS_FAST_PATH(i);
      EACH(j) {
        found = found || (j != i && rank[j] >= rank[i] && !HAS(ancestors[j], i) && (votes[j] & VOTERS(i)) != 0)
      };
      ok = ok && found
#endif
    FI
  };
  ok = ok && (b != 0 || heads == 0 || SEVERAL(heads));
  IF ok THEN
    records++;
    predecessors[records] = heads;
#ifdef HIDES_BASE
    IF !SEVERAL(heads) && b != 0 THEN predecessors[records] = heads | BIT(b) FI;
#else
    /* The predecessors show the base: it is among them, or two of them follow it directly. */
    IF !SEVERAL(lowest) && b != 0 THEN predecessors[records] = heads | BIT(b) FI;
    EACH(i) {
      EACH(j) {
        IF b == 0 && !SEVERAL(lowest) && HAS(heads, i) && HAS(ancestors[i], j) && rank[j] == 1 THEN
          predecessors[records] = predecessors[records] | BIT(j)
        FI
      }
    };
#endif
    base[records] = b;
    electorate[records] = next;
    groups[records] = (predecessors[records] == 0 -> BIT(next) : 0);
    EACH(i) {
      IF HAS(predecessors[records], i) THEN
        ancestors[records] = ancestors[records] | ancestors[i] | BIT(i);
        rank[records] = MAX(rank[records], rank[i]);
        groups[records] = groups[records] | BIT(electorate[i]) | (heads != 0 -> groups[i] : 0)
      FI
    };
    rank[records]++
  FI
}

/* rules/ballot.ts */
inline judge(n, r) {
  ok = HAS(VOTERS(r), n) && rank[r] > rank[vote[n]] && rank[r] > rank[best[n]]; /* rules 1 and 2 */
  /* Proposals that create the name share a group, as directory.pml shows. */
  ok = ok && (base[r] != 0 || HAS(groups[r], 0));
  IF IS_SETTLEMENT(r) THEN /* rule 4 */
    found = vote[n] == 0 || HAS(ancestors[r], vote[n]);
    EACH(i) { found = found || (HAS(ancestors[r] & committed, i) && rank[vote[n]] <= rank[i]) };
    ok = ok && found;
    supersedes(r, best[n]);
    ok = ok && !found
  FI;
  IF ok THEN
    vote[n] = r;
    votes[r] = votes[r] | BIT(n);
    IF rank[base[r]] > rank[best[n]] THEN best[n] = base[r] FI; /* rule 3: the proposal proves its base */
    IF IN_EACH(votes[r], groups[r]) THEN
      committed = committed | BIT(r);
#ifdef REPORTS_AT_MAJORITY
      final = final | BIT(r);
#endif
      IF HAS_FAST_PATH(r) THEN
        final = final | predecessors[r] | (votes[r] == VOTERS(r) -> BIT(r) : 0)
      FI
    FI;
    check()
  FI
}

/* finality.ts: the node stores the receipts of `r`, and then shows that it knows nothing against it. */
inline confirm(n, r) {
  ok = HAS(committed & ~final, r) && rank[r] >= rank[best[n]];
  EACH(i) { supersedes(i, r); ok = ok && !(found && HAS(votes[i], n) && rank[i] > rank[r]) };
  IF ok THEN
#ifndef CONFIRMS_WITHOUT_SYNC
    best[n] = r;
#endif
    confirmations[r] = confirmations[r] | BIT(n);
    IF IN_ANY(confirmations[r], groups[r] | BIT(electorate[r])) THEN final = final | BIT(r) FI;
    check()
  FI
}

/*
 * quorum-read.ts. The reader knows the committed record `b`, and `answered` is a majority of its electorate.
 * Unless it learns a later commit or configuration and goes on, it returns a final record no older than `b`
 * and the rivals that may be committed. That must cover every record that was final before.
 */
inline read(b, answered) {
  ok = true;
  lowest = rank[b];
  for (j : 0 .. NODES - 1) { ok = ok && !(HAS(answered, j) && rank[best[j]] > rank[b]) };
  EACH(i) {
    IF rank[i] > rank[b] && (votes[i] & answered) != 0 && IN_EACH(votes[i] | ~answered, groups[i]) THEN
      lowest = MAX(lowest, rank[i]);
      WITNESS(read_finishes, ok && HAS(final, i) && !IN_EACH(votes[i] & answered, groups[i]));
#ifndef READS_OLD_CONFIGURATION
      ok = ok && electorate[i] == electorate[b]
#endif
    FI
  };
  EACH(i) { INVARIANT(real_time_order, !ok || !HAS(final, i) || rank[i] <= lowest) }
}

hidden byte reader, quorum;

inline readAll() {
  for (reader : 0 .. records) {
    IF (reader == 0 || HAS(committed, reader)) && (final >> (reader + 1)) != 0 THEN
      for (quorum : 0 .. BIT(SIZE) - 1) {
        IF COUNT(quorum) == SIZE / 2 + 1 THEN read(reader, (quorum << electorate[reader])) FI
      }
    FI
  }
}

/* Symmetry reduction: of interchangeable nodes, the lower one acts first. */
#define IS_UNIQUE(n) (n == 0 || (NODES > SIZE && (n == 1 || n == SIZE)))
#define IS_NEXT(n) (IS_UNIQUE(n) || vote[n - 1] != 0 || best[n - 1] != 0)

active proctype protocol() {
  byte n, r, heads;
#if CREATED
  /* Starts after the creation, which leaves more records for what follows. */
  d_step { draft(0, 0, 0); for (n : 0 .. SIZE - 1) { judge(n, 1); best[n] = 1 }; final = BIT(1); n = 0 };
#endif
end:
  do
  :: atomic {
       records < RECORDS;
       CHOOSE(r, 0, records);
       IF (r == 0 && !CREATED) || HAS(committed, r) THEN
         CHOOSE(heads, 0, BIT(records) - 1);
         CHOOSE(n, 0, CONFIGURATIONS - 1);
         d_step { heads = heads << 1; draft(r, heads, n); skip }
       FI;
       n = 0; r = 0; heads = 0
     }
  :: atomic {
       records > 0;
       CHOOSE(n, 0, NODES - 1);
       CHOOSE(r, 1, records);
       if
       :: IS_NEXT(n) && !HAS(votes[r], n) -> d_step { judge(n, r); n = 0; r = 0 }
       :: IS_NEXT(n) && HAS(committed & ~final, r) -> d_step { confirm(n, r); n = 0; r = 0 }
#ifdef FORGETS_VOTE
       :: true -> d_step { vote[n] = 0; n = 0; r = 0 }
#endif
       :: else -> n = 0; r = 0
       fi
     }
  :: d_step { final != 0; readAll(); skip }
  od
}
