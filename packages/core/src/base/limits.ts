/**
 * Fixed limits on messages, queues and in-flight work, which bound a node's memory whatever its peers send.
 */

/** Maximum lifetime of a pin, name, token or link, ms: a hundred years. Anything longer never expires. */
export const LIFETIME_MAX_MS = 36_500 * 86_400_000

export const DATA_LIMITS = {
  /** Members beyond the first N that may stand in. */
  standIns: 8,
  /** Retries of a put's broken transfers: about 15 s, by which time failures are detected. */
  resends: 4,
  /** Members that a read asks for a block before it gives up: the holders, and members after them. */
  readBreadth: 32,
  /** Keys in one fetch from one member. */
  fetchKeys: 64,
  /** Blocks in flight from one member, at most 2 MiB each. */
  fetchWindow: 64,
  /** Blocks and bytes in flight for all repairs. Reads are not counted. */
  repairWindow: 512,
  repairWindowBytes: 16 * 1024 * 1024,
  /** The part of its capacity that a member keeps for new data. It lasts for weeks of daily backups. */
  headroomPercent: 10,
  /** The same while serving clients: one large block, or small ones that share a sync. */
  busyWindowBytes: 1024 * 1024,
  /** Repairs that one scheduler pass may skip because their sources are busy. */
  repairsPassed: 64,
  /** The same where nodes sleep, so that a busy source's blocks do not hide those of an idle one. */
  repairsPassedWithSleepers: 1_024,
  /** Queued missing blocks. Anti-entropy finds the rest again. */
  repairQueue: 8_192,
  /** Share of the repair queue per reporting member, so that invented blocks cannot crowd out others. */
  repairQueuePerSource: 4_096,
  /** Attempts to fetch a missing block before it is left for anti-entropy to find again. */
  repairAttempts: 6,
  /** Slots per anti-entropy message or offer: at most 35 bytes each, under 64 KiB. */
  slotsPerMessage: 1_800,
  /** Groups of 256 slots examined per round, and spans per message: eight per group. */
  groupsPerRound: 32,
  spansPerMessage: 256,
  /** Short fingerprints in one message: at 7 bytes each, under 64 KiB. */
  shortFingerprintsPerMessage: 8_192,
  /**
   * Up to this network size, all members run anti-entropy with each other, whatever they share. They are all
   * neighbours and connected anyway (`membership/neighbours.ts`).
   */
  compareAll: 32,
  /** Partitions in each per-peer list. Twice the number of slots. */
  placesPerMember: 131_072,
  /** Blocks per peer whose claims are remembered as merged, to avoid fetching them again. */
  claimsPerMember: 8_192,
  /** Slots waiting for their keys to be listed. */
  listQueue: 4_096,
  /** Slots per list request, and the number of keys expected in all replies from one member. */
  slotsListed: 256,
  keysExpected: 2_048,
  /** Bytes of key digests per list request. The whole message stays under 64 KiB. */
  haveBytes: 32 * 1024,
  /** Slots being listed from one member at a time. */
  listsPerMember: 512,
  /** Keys on one page of a listing. */
  pageKeys: 256,
  /** Pages in one message, and keys on all of them: at most 166 and 80 bytes each, under 64 KiB. */
  pagesPerMessage: 128,
  keysPerMessage: 512,
  /** Keys returned for one list request, about 200 kB. The requester asks again for the rest. */
  keysTold: 4_096,
  /** Concurrent list requests served, in total and per member. Further ones are dropped. */
  listsServed: 64,
  listsServedPerMember: 4,
  /** Pages of one listing: a million keys. No honest member has a slot with more. */
  pagesPerListing: 4_096,
  /** Requests served per member and second. An honest member sends about eight. */
  questionsPerSecond: 32,
  /** Replicas in one trim attempt, and slots searched for them. */
  trimKeys: 64,
  /** Estimated size of one trim request, which must fit a message. */
  trimBytes: 48 * 1024,
  /** A replica with more claims is never trimmed, because its claims must fit the request. */
  trimClaims: 1_024,
  /** Trim requests under verification here, in total and per member. */
  trimChecks: 16,
  trimChecksPerMember: 4,
  /** Blocks in one garbage collection round. */
  collectAsked: 4_096,
  /** Of these, blocks queried per member, which is also the size of one batch. */
  collectMany: 1_024,
  /** Blocks per step of a tombstone broadcast. */
  collectPerMember: 128,
  /** Blocks with tombstones: per page of a store listing, and in memory. */
  endedListed: 1_024,
  endedKnown: 65_536,
  /** Blocks whose claims are to be fetched from one member: queued, and per request. */
  claimsQueue: 8_192,
  claimsKeys: 128,
  /** Blocks in one `more-claims` message, at most 74 bytes each. */
  claimedTold: 256,
  /** Such messages waiting for a store lookup, in total and per member. */
  claimsTold: 64,
  claimsToldPerMember: 8,
  /** Keys of one inquiry. */
  inquiryKeys: 512,
  /** Members that a what-if query may assume lost. Their ids must fit one message. */
  lossMembers: 256
} as const

/** Limits on member metadata and on the member table. A message that exceeds them is malformed. */
export const MEMBER_LIMITS = {
  peerIdChars: 64,
  addresses: 8,
  addressChars: 128,
  zoneChars: 32,
  nameChars: 40,
  httpChars: 128,
  versionChars: 20,
  signatureBytes: 64,
  /** No honest member reaches this: at one refutation a second it takes 8 million years. */
  incarnation: 2 ** 48,
  /** Known members, dead ones included. Twice the design size of 10,000. */
  members: 20_000
} as const

export const GOSSIP_LIMITS = {
  /** Any membership message, encoded. */
  messageBytes: 16 * 1024,
  /** Bytes of rumours in one message, which then fits one Ethernet packet. */
  rumourBytes: 1_200,
  /** Queued rumours. The most often sent are dropped first. */
  rumours: 4_096,
  /** Our own probes in flight. */
  probes: 16,
  /** Members waiting to be probed out of turn. */
  urgent: 1_024,
  /** Concurrent indirect probes on behalf of other members. */
  relays: 256,
  /** Bytes of table entries per page. The rest of the message requests entries in return. */
  pageBytes: 12 * 1024,
  /** Pages sent in reply to one summary. The peer asks again for more. */
  pages: 4,
  /** Members per summary (8 bytes each), and members requested per page (5 bytes each). */
  summaryItems: 1_500,
  wants: 512,
  /** Join candidates: in total, and reported by one untrusted member. */
  candidates: 1_024,
  candidatesToldByOne: 32,
  /** Members that are still dialled although they are no longer awaited. */
  formerMembers: 32,
  /** Probes per second triggered by untrusted accusations. */
  accusedPerSecond: 32,
  /** Dials begun by one tick. */
  dials: 8,
  /** Messages accepted per peer and second. */
  messagesPerSecond: 100,
  /** Metadata signatures verified per second, at 100 us each: in total and per peer. */
  checksPerSecond: 2_048,
  checksPerSecondOfOne: 512,
  /** Peers with a rate-limit counter. */
  meters: 4_096,
  /** Tracked open connections. */
  connections: 4_096,
  /** Members in a `keep` action. */
  kept: 256
} as const
