/**
 * Fixed limits on messages, queues and in-flight work, which bound a node's memory whatever its peers send.
 */

/** The longest lifetime of a pin, a name, a token or a link, ms: a hundred years. More means no end. */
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
  /** Blocks that one member is asked for at a time, at 2 MiB each at most. */
  fetchWindow: 64,
  /** Blocks and bytes in flight for all repairs. Reads are not counted. */
  repairWindow: 512,
  repairWindowBytes: 16 * 1024 * 1024,
  /** The same while serving clients: one large block, or small ones that share a sync. */
  busyWindowBytes: 1024 * 1024,
  /** Repairs that one scheduler pass may skip because their sources are busy. */
  repairsPassed: 64,
  /** Missing blocks remembered; the next comparison finds the rest again. */
  repairQueue: 8_192,
  /** Share of the repair queue per reporting member, so that invented blocks cannot crowd out others. */
  repairQueuePerSource: 4_096,
  /** Attempts to fetch a missing block before it is left for anti-entropy to find again. */
  repairAttempts: 6,
  /** Slots in one message of a comparison, and in one offer: at 35 bytes each at most, under 64 KiB. */
  slotsPerMessage: 1_800,
  /** Groups of 256 slots that one round looks into, and spans of slots in a message: eight for each. */
  groupsPerRound: 32,
  spansPerMessage: 256,
  /** Marks in one message: at 7 bytes each, under 64 KiB. */
  marksPerMessage: 8_192,
  /**
   * Up to this network size, all members run anti-entropy with each other, whatever they share. They are all
   * neighbours and connected anyway (`membership/neighbours.ts`).
   */
  compareAll: 32,
  /** Places that are remembered of one member in each of its lists. Twice the number of slots. */
  placesPerMember: 131_072,
  /** Blocks of one member whose claims we took, remembered so that we do not take them again. */
  claimsPerMember: 8_192,
  /** Slots waiting for their keys to be listed. */
  listQueue: 4_096,
  /** Slots in one message that asks for their keys, and keys that one answer may be expected to have. */
  slotsListed: 256,
  keysExpected: 2_048,
  /** Bytes that the marks of our own keys take in such a message. The whole message stays under 64 KiB. */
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
  /** Requests for keys that the store is reading: of all members, of any one. Further ones are dropped. */
  listsServed: 64,
  listsServedPerMember: 4,
  /** Pages of one listing: a million keys. No honest member has a slot with more. */
  pagesPerListing: 4_096,
  /** Requests served per member and second. An honest member sends about eight. */
  questionsPerSecond: 32,
  /** Replicas in one release attempt, and slots searched for them. */
  releaseKeys: 64,
  /** Estimated bytes of one request to keep copies, which must fit a message. */
  releaseBytes: 48 * 1024,
  /** A copy with more claims than this is kept, because its claims must fit the request. */
  releaseClaims: 1_024,
  /** Requests of others whose copies are being verified here: in all, and of any one member. */
  releaseChecks: 16,
  releaseChecksPerMember: 4,
  /** Blocks in one garbage collection round. */
  collectAsked: 4_096,
  /** Of these, blocks queried per member, which is also the size of one batch. */
  collectMany: 1_024,
  /** The same for members without batch support, and the size of one message to them. */
  collectPerMember: 128,
  collectKeys: 32,
  /** Blocks with tombstones: on one page of the disk's answer, and remembered. */
  endedListed: 1_024,
  endedKnown: 65_536,
  /** Blocks whose claims are to be asked of one member: waiting, and in one request. */
  claimsQueue: 8_192,
  claimsKeys: 128,
  /** Blocks in one `more-claims` message, at most 74 bytes each. */
  claimedTold: 256,
  /** Such messages that wait for the disk: in all, and of any one member. */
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
  /** Remembered, dead ones included. Twice the 10,000 members that Cairn is made for. */
  members: 20_000
} as const

export const GOSSIP_LIMITS = {
  /** Any membership message, encoded. */
  messageBytes: 16 * 1024,
  /** Bytes of rumours in one message, which then fits one Ethernet packet. */
  rumourBytes: 1_200,
  /** Queued rumours. The most often sent are dropped first. */
  rumours: 4_096,
  /** Probes of ours that wait for an answer at one time. */
  probes: 16,
  /** Members waiting to be probed out of turn. */
  urgent: 1_024,
  /** Probes that we run at a time for other members. */
  relays: 256,
  /** Bytes of table entries on one page. The rest of the message is for what is wanted in return. */
  pageBytes: 12 * 1024,
  /** Pages that are sent in answer to one summary. For more, the other member asks again. */
  pages: 4,
  /** Members listed in one summary, at 8 bytes each, and asked for on one page, at 5. */
  summaryItems: 1_500,
  wants: 512,
  /** Join candidates: in total, and reported by one untrusted member. */
  candidates: 1_024,
  candidatesToldByOne: 32,
  /** Probes per second triggered by untrusted accusations. */
  accusedPerSecond: 32,
  /** Dials begun by one tick. */
  dials: 8,
  /** Messages that are taken from one peer in a second. */
  messagesPerSecond: 100,
  /** Signatures under facts that are verified in a second, at 100 us each: of all peers, and of one. */
  checksPerSecond: 2_048,
  checksPerSecondOfOne: 512,
  /** Peers whose messages are counted. */
  meters: 4_096,
  /** Open connections that we keep account of. */
  connections: 4_096,
  /** Members in a `keep` action. */
  kept: 256
} as const
