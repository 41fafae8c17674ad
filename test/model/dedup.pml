/*
 * At-most-once writes to a bucket: core/src/buckets/dedup.ts, leader.ts and commit.ts. The bucket's ref is an
 * atomic register here, as ref.pml shows. A copy of a batch may be committed at any later time, as by a
 * paused leader, and its reply may be lost.
 */
#include "common.pml"

/* One session is followed in detail. The others only fill the table. */
#ifndef REQUESTS
#define REQUESTS 2
#endif
#ifndef OTHER_COMMITS
#define OTHER_COMMITS 3
#endif
/* The session's entry is evicted after this many commits of other sessions. */
#define CAPACITY 2
#define STAMPS (REQUESTS + 1)

mtype = { APPLIED, REFUSED, EXPIRED, SILENT };

/* The ref: its sequence, the floor, and the session's entry in the table. */
byte sequence, tableFloor, lastSerial, lastSequence, age;
mtype lastOutcome;

/* For each serial, the request and the base. `copies` has a bit for the first copy and one for a re-sent one. */
byte request[STAMPS + 1], stampedAt[STAMPS + 1], copies[STAMPS + 1];
byte applied[REQUESTS];
mtype reported[REQUESTS];

inline commit(serial, resent, reply) {
  copies[serial] = copies[serial] & ~BIT(resent);
  if
  :: lastSerial == serial -> reply = lastOutcome; WITNESS(replay_answered, true)
  :: lastSerial > serial -> reply = EXPIRED
#ifndef FAULT_B
  :: lastSerial < serial && stampedAt[serial] < tableFloor ->
     reply = EXPIRED;
     WITNESS(replay_after_eviction, applied[request[serial]] > 0)
#endif
  :: else ->
     if :: reply = APPLIED; applied[request[serial]]++ :: reply = REFUSED fi;
#ifdef FORGETS_REFUSALS
     IF reply == APPLIED THEN
#else
     IF reply == APPLIED || resent THEN
#endif
       sequence++;
       lastSerial = serial; lastSequence = sequence; lastOutcome = reply; age = 0
     FI
  fi;
  INVARIANT(at_most_once, applied[request[serial]] <= 1);
  INVARIANT(refusal_is_final, applied[request[serial]] == 0 || reported[request[serial]] != REFUSED)
}

active proctype session() {
  byte current, serial;
  bool resent;
  mtype reply;
  do
  :: current < REQUESTS && serial < STAMPS ->
     atomic {
       serial++;
       request[serial] = current;
       CHOOSE(stampedAt[serial], 0, sequence); /* a cached version may be of any age */
       resent = false
     };
send:
     atomic {
       if
       :: commit(serial, resent, reply)
       :: copies[serial] = copies[serial] | BIT(resent); reply = SILENT
       fi
     };
     atomic {
       if
       :: reply == SILENT && !resent -> resent = true; goto send
#ifdef RESTAMPS_IN_DOUBT
       :: reply == EXPIRED
#else
       :: reply == EXPIRED && !resent -> WITNESS(restamp, true)
#endif
       :: else ->
          reported[current] = reply; /* EXPIRED and SILENT are reported as "outcome unknown" */
          INVARIANT(honest_reply, reply == EXPIRED || reply == SILENT || applied[current] == (reply == APPLIED));
          current++
       fi
     }
  :: else -> break
  od
}

active proctype delayedCopies() {
  byte serial;
  bool resent;
  mtype reply;
  do
  :: atomic {
       CHOOSE(serial, 1, STAMPS);
       if :: resent = true :: skip fi;
       IF HAS(copies[serial], resent) THEN commit(serial, resent, reply) FI;
       serial = 0; resent = false; reply = 0
     }
  od
}

active proctype otherSessions() {
  byte commits;
  do
  :: d_step {
       commits < OTHER_COMMITS;
       commits++; sequence++; age++;
       IF lastSerial != 0 && age == CAPACITY THEN
         tableFloor = MAX(tableFloor, lastSequence);
         lastSerial = 0; lastSequence = 0; lastOutcome = 0
       FI
     }
  :: d_step { tableFloor < sequence && lastSerial == 0; tableFloor++ } /* the eviction of another session */
  od
}
