/*
 * The directory of names: two nodes create or look up one name while the registrars change. The steps are
 * those of packages/core/src/refs/directory.md. Every variable of a node is on its
 * disk, and any request may be delayed for ever.
 */
#include "common.pml"

#define NODES 4
/* Two sets of registrars whose majorities need not intersect. */
#define OLD 7
#define NEW 14
#ifdef FAULT_A
#define OTHER_VIEW BIT(3) /* a minority that has given up on the others */
#else
#define OTHER_VIEW NEW
#endif
/* The committed records of the directory's own ref. */
#define BEFORE 0
#define TRANSITION 1
#define AFTER 2

#define SIZE(set) (((set) & 1) + (((set) >> 1) & 1) + (((set) >> 2) & 1) + (((set) >> 3) & 1))
#define MAJORITY(nodes, group) (2 * SIZE((nodes) & (group)) > SIZE(group))
#define IS_QUORUM(nodes, d) ((d == AFTER || MAJORITY(nodes, OLD)) && (d == BEFORE || MAJORITY(nodes, NEW)))

byte latest = TRANSITION;
byte known[NODES];  /* the directory record that a node has */
byte names[NODES];  /* the first records that it stores, one bit for each creator */
byte pulled[NODES]; /* the old registrars that it has copied */
byte committed;     /* one bit for each creator */

/* The first voters are the nodes that a creator believes to be online. Their majorities need not intersect. */
#define VOTERS (_pid == 0 -> OLD : OTHER_VIEW)
#define HAS_ADOPTED(n) MAJORITY(pulled[n], OLD)

#ifdef FAULT_A
/* No directory: a majority of one's own view decides, and knows only the records that it has voted for. */
#define IS_DONE MAJORITY(heard, VOTERS)
inline ask() {
  seen = HAS(VOTERS, n) && HAS(names[n], 1 - _pid);
  heard = heard | BIT(n)
}
#else
#define IS_DONE IS_QUORUM(heard, d)
/* A lookup, with a registration if the asker creates the name. */
inline ask() {
  IF creates THEN known[n] = MAX(known[n], d); names[n] = names[n] | BIT(_pid) FI;
  seen = HAS(names[n], 1 - _pid);
  WITNESS(refusal, seen && creates);
  WITNESS(found_after_handover, seen && existed && d == AFTER && n == 3);
  if
  :: known[n] > d ->
     d = known[n];
     WITNESS(restarted_lookup, heard != 0);
#ifndef KEEPS_OLD_ANSWERS
     heard = 0
#endif
  :: else -> heard = heard | BIT(n)
  fi
}
#endif

/* An asker that sees the other's record stops: it finishes or settles that record, as in ref.pml. */
active [2] proctype asker() {
  byte d, n, heard;
  bool creates, existed, seen;
  atomic {
    if :: creates = true :: _pid == 1 && committed != 0 fi;
    CHOOSE(d, 0, latest);
    existed = HAS(committed, 1 - _pid)
  };
  do
  :: atomic {
       !seen && !IS_DONE;
       CHOOSE(n, 0, NODES - 1);
       d_step { ask(); n = 0; IF seen THEN d = 0; heard = 0; existed = false FI }
     }
  :: d_step {
       !seen && IS_DONE;
       IF creates THEN committed = committed | BIT(_pid) FI;
#ifdef FAULT_A
       for (n : 0 .. NODES - 1) { names[n] = names[n] | ((creates && HAS(VOTERS, n)) << _pid) };
#endif
       INVARIANT(existence, !existed);
       INVARIANT(agreement, committed != 3);
       WITNESS(creation_in_transition, creates && d == TRANSITION);
       seen = true; d = 0; heard = 0; n = 0
     }
  od
}

active proctype registrars() {
  byte n, source;
  do
  :: atomic { /* adoption.ts: a new registrar copies an old one, which first learns of the transition */
       CHOOSE(n, 1, 3);
       CHOOSE(source, 0, 2);
       d_step {
         IF !HAS_ADOPTED(n) && source != n THEN
           known[n] = MAX(known[n], TRANSITION);
#ifndef UNFENCED_ADOPTION
           known[source] = MAX(known[source], TRANSITION);
#endif
           names[n] = names[n] | names[source];
           pulled[n] = pulled[n] | BIT(source) | (BIT(n) & OLD);
           IF HAS_ADOPTED(n) THEN pulled[n] = OLD FI
         FI;
         n = 0; source = 0
       }
     }
#ifdef SKIPS_ADOPTION
  :: latest = AFTER
#else
  :: d_step { HAS_ADOPTED(1) + HAS_ADOPTED(2) + HAS_ADOPTED(3) >= 2; latest = AFTER }
#endif
  :: atomic { latest == AFTER; CHOOSE(n, 1, 2); known[n] = AFTER; n = 0 } /* anti-entropy */
  od
}
