/**
 * Fixed limits on messages, queues and in-flight work, which bound a node's memory whatever its peers send.
 */

/** The longest lifetime of a pin, a name, a token or a link, ms: a hundred years. More means no end. */
export const LIFETIME_MAX_MS = 36_500 * 86_400_000

export const DATA_LIMITS = {
  /** Members after the first N that are considered as stand-ins. */
  standIns: 8,
  /** How often one put tries broken transfers again: for some 15 s, by when dead members are known. */
  resends: 4,
  /** Members that a read asks for a block before it gives up: the holders, and members after them. */
  readBreadth: 32,
  /** Keys in one fetch from one member. */
  fetchKeys: 64,
  /** Blocks that one member is asked for at a time, at 2 MiB each at most. */
  fetchWindow: 64,
  /** Blocks and bytes that repair may have under way in all. Reads are not counted. */
  repairWindow: 512,
  repairWindowBytes: 16 * 1024 * 1024,
  /** The same while people are served: one large block, or small ones that share a sync (`ration.ts`). */
  busyWindowBytes: 1024 * 1024,
  /** How many wants one look passes over because the members that have the block are busy. */
  repairsPassed: 64,
  /** Missing blocks remembered; the next comparison finds the rest again. */
  repairQueue: 8_192,
  /** Of these, how many one member may tell of: one that invents blocks can't crowd out the others. */
  repairQueuePerSource: 4_096,
  /** How often repair asks everybody for a missing block. After that, comparing finds it again. */
  repairAttempts: 6,
  /** Slots in one message of a comparison, and in one offer: at 35 bytes each at most, under 64 KiB. */
  slotsPerMessage: 1_800,
  /** Groups of 256 slots that one round looks into, and spans of slots in a message: eight for each. */
  groupsPerRound: 32,
  spansPerMessage: 256,
  /** Marks in one message: at 7 bytes each, under 64 KiB. */
  marksPerMessage: 8_192,
  /**
   * In a network of at most this many members, all are compared with each other, whatever they share. So many
   * are neighbours, and connected anyway (`membership/neighbours.ts`).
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
  /** Keys that are told in answer to one message, some 200 kB. The asker asks again for the rest. */
  keysTold: 4_096,
  /** Requests for keys that the store is reading: of all members, of any one. Further ones are dropped. */
  listsServed: 64,
  listsServedPerMember: 4,
  /** Pages of one listing: a million keys. No honest member has a slot with more. */
  pagesPerListing: 4_096,
  /** Questions that are answered to one member in a second. An honest member begins some eight. */
  questionsPerSecond: 32,
  /** Copies in one attempt to let copies go, and slots that are searched for them. */
  releaseKeys: 64,
  /** Estimated bytes of one request to keep copies, which must fit a message. */
  releaseBytes: 48 * 1024,
  /** A copy with more claims than this is kept, because its claims must fit the request. */
  releaseClaims: 1_024,
  /** Requests of others whose copies are being verified here: in all, and of any one member. */
  releaseChecks: 16,
  releaseChecksPerMember: 4,
  /** Blocks that one round of collecting is about. */
  collectAsked: 4_096,
  /** How many of them one member is asked about, which is also what one message holds. */
  collectMany: 1_024,
  /** The same for members that don't understand such a message, and what one of theirs holds. */
  collectPerMember: 128,
  collectKeys: 32,
  /** Blocks with ended claims: on one page of the disk's answer, and remembered. */
  endedListed: 1_024,
  endedKnown: 65_536,
  /** Blocks whose claims are to be asked of one member: waiting, and in one request. */
  claimsQueue: 8_192,
  claimsKeys: 128,
  /** Blocks in one message that tells of claims: 74 bytes each at most. */
  claimedTold: 256,
  /** Such messages that wait for the disk: in all, and of any one member. */
  claimsTold: 64,
  claimsToldPerMember: 8,
  /** Keys of one inquiry. */
  inquiryKeys: 512,
  /** Members that a question may suppose to be lost. Their ids fit a message. */
  lossMembers: 256
} as const

/** What one member may say about itself, and how many are remembered. Beyond it a message is malformed. */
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
  /** Rumours that wait to be told. The most often told are dropped first. */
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
  /** Addresses and peers that we try to join through: in all, and those that one stranger told of. */
  candidates: 1_024,
  candidatesToldByOne: 32,
  /** Probes begun in a second because strangers accuse members. */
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
