/*
 * The log of a bucket: core/src/buckets/log. The bucket's ref is a register here, as ref.pml shows.
 * Member 0 is the leader. It writes each index once, so a replica or a root is described by its length.
 * Write 1 is in the record that opens the log.
 */
#include "common.pml"

#ifndef MEMBERS
#define MEMBERS 3
#endif
#ifndef QUORUM
#define QUORUM 2
#endif
#ifndef WRITES
#define WRITES 4
#endif
/* A write that follows the end of the log. */
#define LATER (WRITES + 1)
#define ALL (BIT(MEMBERS) - 1)

/* The latest record. One that is OPENING is committed but not final. `folded` is in its header. */
mtype = { OPENING, OPEN, CLOSED };
mtype record = OPENING;
byte root = 1, folded = 1;

byte length[MEMBERS] = 1;
byte sealed, restored;
/*
 * The leader: its last entry, how many each member has acknowledged, and the end of the checkpoint in flight.
 * Any number of entries may be in flight.
 */
byte sent = 1, committed = 1, checkpoint;
byte acknowledged[MEMBERS] = 1;
/* Whether the leader's compare-and-swap would fail. */
bool isOutdated;
/* The closing that has read the latest record. Any other can only seal, as a restart does. */
byte answered, intact, longest;
/* The latest write that a client has seen, by an acknowledgement or by a read. */
byte observed;

inline observe(index) {
  observed = MAX(observed, index);
  INVARIANT(durability, record != CLOSED || root >= index)
}

inline outdateClosing() { answered = 0; intact = 0; longest = 0 }

/* Any node then writes to the bucket. */
inline endLog() {
  record = CLOSED;
  isOutdated = true;
  outdateClosing();
  INVARIANT(durability, root >= observed);
  observed = LATER
}

#ifdef APPENDS_WHEN_SEALED
#define ACCEPTS(member) true
#else
#define ACCEPTS(member) (!HAS(sealed, member))
#endif

inline append(member) {
  IF length[member] < sent && ACCEPTS(member) THEN
    WITNESS(append_during_checkpoint, checkpoint > 0);
    WITNESS(pipelined_append, length[member] > committed);
    length[member]++;
#ifdef ACKNOWLEDGES_ACROSS_GAP
    acknowledged[member] = sent
#else
    acknowledged[member] = MAX(acknowledged[member], length[member])
#endif
  FI
}

/* The members that have acknowledged the next entry. */
#define HAS_NEXT(member) (member < MEMBERS && acknowledged[member % MEMBERS] > committed)
#define SYNCED (HAS_NEXT(0) + HAS_NEXT(1) + HAS_NEXT(2) + HAS_NEXT(3) + HAS_NEXT(4))

/* Acknowledgements of committed entries are forgotten, which saves states. */
inline commit() {
  committed++;
  for (member : 0 .. MEMBERS - 1) { acknowledged[member] = MAX(acknowledged[member], committed) }
  member = 0;
  observe(committed)
}

inline seal(member) {
  sealed = sealed | BIT(member);
  answered = answered | BIT(member);
#ifdef TRUSTS_RESTORED_REPLICA
  intact = answered;
#else
  intact = (intact | BIT(member)) & ~(restored & BIT(member));
#endif
  longest = MAX(longest, length[member])
}

inline restart(member) {
#ifdef RESTART_UNSEALS
  sealed = sealed & ~BIT(member)
#else
  sealed = sealed | BIT(member)
#endif
}

#ifdef SEALS_TOO_FEW
#define MAY_CLOSE (COUNT(intact) >= MEMBERS - QUORUM)
#else
#define MAY_CLOSE (COUNT(intact) > MEMBERS - QUORUM || answered == ALL)
#endif

/*
 * Seals only accumulate, so a read that finds a quorum unsealed could have done so when it began. It may
 * therefore ask the leader and the other members in any order.
 */
#ifdef READS_WITHOUT_QUORUM
#define IS_CONFIRMED (!HAS(sealed, 0))
#else
#define IS_CONFIRMED (COUNT(ALL & ~sealed) >= QUORUM)
#endif

/* The leader has seen its opening become final. */
bool isLeading;
#ifdef READS_BEFORE_FINAL
#define MAY_READ IS_CONFIRMED
#else
#define MAY_READ (isLeading && IS_CONFIRMED)
#endif

active proctype log() {
  byte member;
  do
  :: d_step { record == OPENING -> record = OPEN; isLeading = true; observe(1) }
  /* A settlement supersedes the opening, and seals nothing. */
  :: d_step { record == OPENING -> root = 0; endLog(); WITNESS(opening_superseded, true) }

  :: d_step { isLeading && sent < WRITES -> sent++ }
  :: d_step { SYNCED >= QUORUM -> commit() }
  /* A refusal reveals all entries that it was decided on. */
#ifdef REFUSES_BEFORE_COMMIT
  :: d_step { MAY_READ -> observe(sent) }
#else
  :: d_step { MAY_READ && sent == committed -> observe(sent) }
#endif
  :: d_step {
       MAY_READ ->
       INVARIANT(real_time_order, committed >= observed);
       WITNESS(read_during_closing, answered != 0);
       observe(committed)
     }

  :: d_step { !isOutdated && checkpoint == 0 && folded < committed -> checkpoint = committed }
  :: d_step {
       checkpoint > 0 ->
       WITNESS(checkpoint_after_closing, record == CLOSED);
       IF !isOutdated THEN
         WITNESS(closing_overtaken, MAY_CLOSE);
         root = checkpoint;
#ifdef MARKS_LATER_ENTRIES
         folded = committed;
#else
         folded = checkpoint;
#endif
         outdateClosing()
       FI;
       checkpoint = 0
     }
  /* A change of voters passes the header on. */
  :: d_step { record == OPEN -> isOutdated = true; outdateClosing() }

  :: d_step {
       record == OPEN && MAY_CLOSE ->
       WITNESS(minority_entry_folded, longest > committed && SYNCED < QUORUM);
       WITNESS(minority_entry_dropped, longest < sent && SYNCED > 0);
       WITNESS(closed_without_leader, !HAS(sealed, 0));
       WITNESS(closed_after_restore, (answered & restored) != 0);
       /* The entries after the header's extend the root only if no write lies between them. */
       IF root == folded THEN root = MAX(root, longest) FI;
       endLog()
     }

  :: atomic {
       CHOOSE(member, 0, MEMBERS - 1);
       if
       :: d_step { append(member) }
       :: d_step { record == OPEN -> seal(member) }
       :: d_step { restart(member) }
       /* One member comes back with less. */
       :: restored == 0 ->
          restored = BIT(member);
          sealed = sealed | restored;
          do :: length[member] > 0 -> length[member]-- :: break od
       fi;
       member = 0
     }
  od
}
