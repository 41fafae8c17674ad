/*
 * Garbage collection of a bucket: core/src/collector and refs/rules/horizon.ts. The bucket's ref is an atomic
 * register here, as ref.pml shows, and each block's claim is one last-writer-wins register. There are two
 * objects, which share a block.
 */
#include "common.pml"

#ifndef RECORDS
#define RECORDS 3
#endif
#ifndef UPLOADS
#define UPLOADS 1
#endif

/* Sets of objects and of blocks. Object 0 has block 0, and object 1 has both blocks. */
#define BLOCKS(objects) (HAS(objects, 1) -> 3 : objects)

/* The latest record. The first one has any objects. */
byte sequence, horizon, objects;
/* The objects of each earlier root that has not been released. */
byte released[RECORDS];
/* A claim's rank is twice its sequence, plus one for a tombstone, which so wins a tie. */
byte rank[2];
#define LIVE(block) (rank[block] > 0 && rank[block] % 2 == 0)
#define CLAIMED (LIVE(0) + 2 * LIVE(1))

/* The sequence of each upload's claims, while its journal exists. */
byte journal[UPLOADS], journalled[UPLOADS];
bool abandoned[UPLOADS];
byte finishedUploads;

/* The collector's index: the objects that it has counted, and the references to each block. */
byte counted, count[2];
/* Tombstones of an earlier collector, which are still in flight. */
byte lateBlocks, lateAt;

inline write(blocks, newRank) {
  IF HAS(blocks, 0) THEN rank[0] = MAX(rank[0], newRank) FI;
  IF HAS(blocks, 1) THEN rank[1] = MAX(rank[1], newRank) FI
}

inline check() {
  INVARIANT(nothing_retained_is_collected, (BLOCKS(objects) & ~CLAIMED) == 0)
}

/* How far the horizon trails is up to the leader. */
inline commit(next) {
  released[sequence] = objects;
  sequence++;
  objects = next;
#ifdef LOWERS_HORIZON
  CHOOSE(horizon, 1, sequence);
#else
  do :: horizon < sequence -> horizon++ :: break od;
#endif
  check()
}

inline recount(object, change) {
  counted = counted ^ BIT(object);
  count[0] = count[0] + change;
  IF object == 1 THEN count[1] = count[1] + change FI
}

/* Deletes, empty commits, and writes that claim at their own sequence. */
proctype writers() {
  byte next;
  do
  :: atomic {
       sequence < RECORDS;
       CHOOSE(next, 0, 3);
       write(BLOCKS(next & ~objects), 2 * (sequence + 1));
       commit(next);
       next = 0
     }
  od
}

proctype upload(byte id) {
  byte object, at;
  atomic {
    sequence < RECORDS;
    CHOOSE(object, 0, 1);
    at = sequence + 1;
    journal[id] = at; journalled[id] = BLOCKS(BIT(object))
  };
  /* The claims arrive one by one. The uploader may crash or give up at any time, also after it has sent its
     request, so that can be committed after the upload was released. */
  write(1, 2 * at);
  if
  :: atomic { abandoned[id] = true; goto done }
  :: write(BLOCKS(BIT(object)), 2 * at)
  fi;
  if :: abandoned[id] = true :: skip fi;
  atomic {
    if
    :: sequence < RECORDS ->
#ifndef IGNORES_HORIZON
       IF at <= horizon THEN
         WITNESS(upload_overtaken, (BLOCKS(BIT(object)) & ~CLAIMED) != 0);
         write(BLOCKS(BIT(object)), 2 * (sequence + 1))
       FI;
#endif
       WITNESS(claimed_once, at > horizon && at <= sequence);
       WITNESS(late_commit, journal[id] == 0);
       commit(objects | BIT(object));
       IF !abandoned[id] THEN journal[id] = 0; journalled[id] = 0 FI
    :: abandoned[id] = true
    fi
  };
done:
  atomic { finishedUploads++; object = 0; at = 0 }
}

/* One collection at a time, for a record that may be outdated by the time of each later step. */
proctype collector() {
  byte at, retained, root, id, blocks;
  do
  :: atomic {
       if
       :: CHOOSE(root, 1, RECORDS - 1);
#ifndef RELEASES_ABOVE_HORIZON
          IF root > horizon THEN root = 0 FI;
#endif
          blocks = BLOCKS(released[root])
       :: CHOOSE(id, 0, UPLOADS - 1);
          IF abandoned[id] && journal[id] > 0 && journal[id] <= horizon THEN blocks = journalled[id] FI
       fi;
       IF blocks == 0 THEN root = 0; id = 0; goto idle FI;
#ifdef TOMBSTONES_AT_RECORD
       at = sequence;
#else
       at = horizon;
#endif
       retained = objects
     };
     do
#ifdef TRUSTS_STALE_INDEX
     :: atomic { counted != 0 -> blocks = blocks & ~((count[0] > 0) + 2 * (count[1] > 0)); break }
#endif
     :: d_step { HAS(counted ^ retained, 0) -> recount(0, (HAS(retained, 0) -> 1 : -1)) }
     :: d_step { HAS(counted ^ retained, 1) -> recount(1, (HAS(retained, 1) -> 1 : -1)) }
     :: atomic { counted == retained -> blocks = blocks & ~((count[0] > 0) + 2 * (count[1] > 0)); break }
     :: atomic { at = 0; retained = 0; root = 0; id = 0; blocks = 0; goto idle } /* a crash */
     od;
     atomic {
       if
       :: write(blocks, 2 * at + 1);
          check();
          if :: root > 0 -> released[root] = 0 :: else -> journal[id] = 0; journalled[id] = 0 fi
       /* Another node takes over and repeats the work. Its index is missing, or of any earlier state. */
       :: lateBlocks == 0 && blocks != 0 ->
          lateBlocks = blocks; lateAt = at;
          CHOOSE(counted, 0, 3);
          count[0] = COUNT(counted); count[1] = HAS(counted, 1)
       fi;
       at = 0; retained = 0; root = 0; id = 0; blocks = 0
     };
idle: skip
  od
}

proctype network() {
  byte i;
  bool isBusy;
  do
  :: d_step {
       lateBlocks != 0;
       WITNESS(late_tombstone, (lateBlocks & BLOCKS(objects)) != 0);
       write(lateBlocks, 2 * lateAt + 1);
       lateBlocks = 0; lateAt = 0;
       check()
     }
  /* Once no work is left, exactly the retained blocks are claimed. */
  :: d_step {
       finishedUploads == UPLOADS;
       for (i : 0 .. RECORDS - 1) { isBusy = isBusy || released[i] != 0 };
       for (i : 0 .. UPLOADS - 1) { isBusy = isBusy || journal[i] != 0 };
       INVARIANT(everything_else_is_collected, isBusy || CLAIMED == BLOCKS(objects));
       WITNESS(all_collected, !isBusy && objects == 0 && rank[1] > 0);
       i = 0; isBusy = false
     }
  od
}

init {
  byte id;
  atomic {
    CHOOSE(objects, 0, 3);
    sequence = 1; horizon = 1;
    write(BLOCKS(objects), 2);
    run writers(); run collector(); run network();
    for (id : 0 .. UPLOADS - 1) { run upload(id) }
  }
}
