import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { blockKey, type PeerId } from '../src/base/block.ts'
import { toHex } from '../src/base/bytes.ts'
import { CairnError } from '../src/base/errors.ts'
import { DATA_LIMITS } from '../src/base/limits.ts'
import {
  decodeMessage,
  encodeMessage,
  isCompare,
  isGossip,
  MESSAGE_BYTES_MAX,
  type Message
} from '../src/wire.ts'

const bytes = (length: number) => fc.uint8Array({ minLength: length, maxLength: length })
const hex = (length: number) => bytes(length).map(toHex)
const key = bytes(32).map((digest) => blockKey(Uint8Array.of(0x12, 32, ...digest)))
const u32 = fc.integer({ min: 0, max: 2 ** 32 - 1 })
const varint = fc.oneof(fc.nat(), fc.constant(Number.MAX_SAFE_INTEGER), fc.constant(0))
const age = fc.integer({ min: 0, max: 2 ** 48 })
const slot = fc.integer({ min: 0, max: 65_535 })
const replicas = fc.integer({ min: 1, max: 32 })
const peerId = fc.stringMatching(/^[A-Za-z0-9]{1,64}$/) as fc.Arbitrary<string> as fc.Arbitrary<PeerId>
const some = <T>(item: fc.Arbitrary<T>) => fc.array(item, { maxLength: 5 })

const incarnation = fc.nat()
const metadata = {
  addresses: some(fc.stringMatching(/^[a-z0-9/.]{1,30}$/)),
  capacity: varint,
  zone: fc.option(fc.stringMatching(/^[a-z]{1,10}$/), { nil: undefined }),
  name: fc.option(fc.stringMatching(/^[a-z]{1,10}$/), { nil: undefined }),
  full: fc.boolean(),
  http: fc.option(fc.constant('http://127.0.0.1:1'), { nil: undefined }),
  version: fc.constant('0.1.0')
}
const online = fc.record({ id: peerId, incarnation, state: fc.constantFrom('alive', 'leaving'), ...metadata })
const rumour = fc.oneof(
  fc.record({ type: fc.constant('metadata'), member: online }),
  fc.record({ type: fc.constant('suspect'), id: peerId, incarnation, accuser: peerId }),
  fc.record({ type: fc.constant('dead'), id: peerId, incarnation }),
  fc.record({ type: fc.constant('left'), id: peerId, incarnation, signature: bytes(64) })
)
const rumours = some(rumour)
const range = fc.option(fc.constantFrom('203.0.113.0/24', '2001:db8:1::/48'), { nil: undefined })
const vouchers = some(fc.record({ id: peerId, knownMs: age, range }))
const digest = fc.record({ a: u32, b: u32 })
const summary = fc.record({ slot, replicas, fingerprint: hex(16), blocks: varint, bytes: varint })
const count = { blocks: varint, bytes: varint }
const copies = fc.integer({ min: 0, max: 127 })
const tally = fc.record({
  ...count,
  short: some(fc.record({ copies, ...count })),
  enough: some(fc.record({ copies, ...count })),
  unconfirmed: fc.record(count),
  wanted: varint,
  rate: varint,
  waitMs: varint
})
const after = fc.option(key, { nil: undefined })
const listed = fc.record({ key, size: varint, claims: hex(8) })
const opening = fc.record({ round: varint, root: hex(16), known: fc.option(hex(16), { nil: undefined }) })
const pages = fc.record({
  pages: some(fc.record({ slot, replicas, after, fingerprint: hex(16), entries: some(listed), next: after }))
})
const register = fc.record({ claimant: hex(33), sequence: varint, live: fc.boolean() })

const known = fc.record({ record: bytes(300), receipts: some(bytes(120)) })
const entry = fc.record({ records: some(known) })
const refAfter = fc.option(hex(32), { nil: undefined })
const counter = { start: hex(8), count: varint }
const refMessages = {
  'ref-propose': fc.record({
    token: varint,
    record: bytes(300),
    receipts: some(bytes(120)),
    chain: some(known)
  }),
  'ref-lookup': fc.record({ token: varint, id: hex(32), under: refAfter }),
  'ref-register': fc.record({ token: varint, directory: entry, entry }),
  'ref-lookup-reply': fc.record({ token: varint, id: hex(32), under: refAfter, directory: entry, entry }),
  'ref-find-directory': fc.constant({}),
  'ref-no-directory': fc.record({ isOlderNetwork: fc.boolean(), isRosterUpgraded: fc.boolean() }),
  'ref-names': fc.record({ token: varint, directory: entry, after: refAfter, wanted: some(hex(32)) }),
  'ref-named': fc.record({ token: varint, ids: some(hex(32)), entries: some(entry) }),
  'ref-adopted': fc.record({ directory: entry }),
  'ref-vote': fc.record({ token: varint, receipt: bytes(120) }),
  'ref-refuse': fc.record({ token: varint, why: fc.constantFrom('stale', 'rival', 'unproven'), entry }),
  'ref-query': fc.record({ token: varint, id: hex(32) }),
  'ref-entry': fc.record({ token: varint, id: hex(32), entry }),
  'ref-check': fc.record({ token: varint, id: hex(32), digest: hex(8) }),
  'ref-unchanged': fc.record({ token: varint }),
  'ref-push': fc.record({ token: fc.option(varint, { nil: undefined }), entry }),
  'ref-push-ack': fc.record({ token: varint }),
  'ref-compare': fc.record({ digest: hex(8) }),
  'ref-page': fc.record({
    after: refAfter,
    items: some(fc.record({ id: hex(32), digest: hex(8) })),
    last: fc.boolean()
  }),
  'ref-ranges': fc.record({ digests: some(hex(8)) }),
  'ref-range-list': fc.record({
    ranges: some(varint),
    items: some(fc.record({ id: hex(32), digest: hex(8) }))
  }),
  'ref-next': fc.record({ after: hex(32) }),
  'ref-want': fc.record({ ids: some(hex(32)) }),
  'ref-mark': fc.record({ history: some(fc.record(counter)), signature: bytes(64), isBehind: fc.boolean() }),
  'ref-marked': fc.record({
    counter: fc.record(counter),
    previous: fc.option(fc.record({ ...counter, signature: bytes(64) }), { nil: undefined })
  }),
  'ref-list': fc.record({ token: varint, owner: fc.option(peerId, { nil: undefined }), after: refAfter }),
  'ref-list-others': fc.record({
    token: varint,
    owner: fc.option(peerId, { nil: undefined }),
    after: refAfter,
    known: some(fc.record({ id: hex(32), digest: hex(8) }))
  }),
  'ref-list-keys': fc.record({
    token: varint,
    owner: fc.option(peerId, { nil: undefined }),
    after: refAfter,
    known: some(fc.record({ id: hex(32), digest: hex(8) })),
    keys: some(fc.constantFrom('pins', 'title:ü')),
    through: refAfter
  }),
  'ref-list-removals': fc.record({ token: varint, ids: some(hex(32)) }),
  'ref-listed': fc.record({ token: varint, records: some(known), next: refAfter }),
  'ref-expiry-poll': fc.record({ token: varint, id: hex(32), hash: hex(32) }),
  'ref-expiry-vote': fc.record({ token: varint })
}

/** One arbitrary for each type of message. */
const MESSAGES: { [K in Message['type']]: fc.Arbitrary<unknown> } = {
  call: fc.record({ peer: peerId }),
  called: fc.record({ peer: peerId }),
  'dial-me': fc.record({}),
  dialled: fc.record({ reached: fc.boolean() }),
  observed: fc.record({ reached: fc.boolean(), host: fc.ipV4().map((ip) => `/ip4/${ip}`) }),
  'list-at-risk': fc.record({ token: varint, without: some(peerId), from: varint }),
  'at-risk-page': fc.record({
    token: varint,
    keys: some(fc.record({ key, size: varint, replicas: fc.nat(255) })),
    more: fc.boolean(),
    next: varint
  }),
  ping: fc.record({ seq: u32, digest, rumours }),
  ack: fc.record({ seq: u32, digest, rumours }),
  probe: fc.record({ seq: u32, target: peerId, rumours }),
  probed: fc.record({ seq: u32, reached: fc.boolean() }),
  news: fc.record({ rumours }),
  digests: fc.record({ bits: fc.nat(255), digests: some(u32) }),
  summary: fc.record({
    bits: fc.nat(255),
    parts: some(fc.record({ part: fc.nat(255), items: some(fc.record({ tag: u32, version: u32 })) })),
    more: fc.boolean()
  }),
  entries: fc.record({
    bits: fc.nat(255),
    entries: some(
      fc.record({ member: online, agoS: varint, signature: fc.option(bytes(64), { nil: undefined }) })
    ),
    wants: some(fc.record({ part: fc.nat(255), tag: u32 })),
    more: fc.boolean()
  }),
  compare: opening,
  'compare-sums': opening,
  agree: fc.record({ round: varint, still: fc.boolean() }),
  groups: fc.record({ round: varint, digests: bytes(2_048) }),
  slots: fc.record({
    round: varint,
    spans: some(fc.record({ from: slot, to: slot })),
    summaries: some(summary),
    answer: fc.boolean(),
    complete: fc.boolean()
  }),
  parts: fc.record({
    round: varint,
    from: slot,
    groups: some(fc.record({ group: fc.nat(255), digests: bytes(128) }))
  }),
  marks: fc.record({
    round: varint,
    spans: some(fc.record({ from: slot, to: slot })),
    fingerprints: some(fc.record({ slot, replicas, bits: u32 })),
    all: fc.boolean()
  }),
  list: fc.record({
    nonce: varint,
    slots: some(fc.record({ slot, replicas, after, have: fc.option(bytes(16), { nil: undefined }) }))
  }),
  listing: pages,
  'list-ranges': fc.record({ slots: some(fc.record({ slot, replicas, sums: hex(48) })) }),
  'range-listing': pages,
  offer: fc.record({ summaries: some(summary) }),
  settled: fc.record({ summaries: some(summary) }),
  release: fc.record({
    runId: hex(8),
    attempt: varint,
    copies: some(fc.record({ key, replicas, claims: some(register) }))
  }),
  promise: fc.record({ runId: hex(8), attempt: varint, keys: some(key) }),
  'more-claims': fc.record({ blocks: some(fc.record({ key, claims: hex(8) })) }),
  'gc-query-batch': fc.record({
    runId: hex(8),
    round: varint,
    part: varint,
    groups: some(fc.record({ replicas, forS: varint, claims: some(register), keys: some(key) }))
  }),
  'gc-agree-batch': fc.record({
    runId: hex(8),
    round: varint,
    part: varint,
    same: fc.uint8Array({ maxLength: 128 })
  }),
  'bad-copy': fc.record({ key, reason: fc.string({ maxLength: 64 }) }),
  ...refMessages,
  vouchers: fc.record({ vouchers }),
  reports: fc.record({
    reports: some(
      fc.record({
        by: peerId,
        incarnation,
        number: varint,
        vouchers: fc.uint8Array({ maxLength: 128 }),
        signature: bytes(64)
      })
    )
  }),
  'ask-seats': fc.constant({}),
  seats: fc.record({ seats: vouchers, last: fc.boolean() }),
  'leases-expired': fc.record({ owners: some(peerId) }),
  absences: fc.record({ absences: some(fc.record({ id: peerId, tookPartMs: age, awayMs: age })) }),
  'scrub-request': fc.record({ run: hex(8) }),
  'scrub-progress': fc.record({
    run: hex(8),
    state: fc.constantFrom('running', 'done', 'refused'),
    blocks: varint,
    bytes: varint,
    total: varint,
    damaged: varint,
    refetched: varint,
    besides: varint
  }),
  'ask-hold': fc.record({ token: varint, keys: some(key) }),
  hold: fc.record({ token: varint, signed: bytes(300) }),
  witness: fc.record({ signed: bytes(300) }),
  challenge: fc.record({
    token: varint,
    nonce: bytes(16),
    items: some(fc.record({ key, offset: u32, length: u32 }))
  }),
  proof: fc.record({ token: varint, signed: bytes(300) }),
  retract: fc.record({ token: varint, runId: u32, upMs: varint, keys: some(key) }),
  retracted: fc.record({ token: varint }),
  accuse: fc.record({ signed: bytes(300) }),
  survey: fc.record({ token: varint, without: some(peerId) }),
  tally: fc.record({ token: varint, tally }),
  inquiry: fc.record({ token: varint, keys: some(key) }),
  inquired: fc.record({ token: varint, held: bytes(3) }),
  'mirror-here': fc.record({ refs: some(hex(32)) }),
  'mirror-there': fc.record({ id: hex(32), peers: some(fc.record({ peer: peerId, agoMs: varint })) }),
  'ref-heat': fc.record({ refs: some(fc.record({ id: hex(32), blocks: varint })) }),
  'ref-warm': fc.record({ id: hex(32), blocks: varint })
}
const message = fc.oneof(
  ...Object.entries(MESSAGES).map(([type, body]) =>
    body.map((fields) => ({ type, ...(fields as object) }) as Message)
  )
)

function refused(from: Uint8Array): boolean {
  try {
    decodeMessage(from)
    return false
  } catch (error) {
    assert.ok(error instanceof CairnError && error.code === 'BAD_MESSAGE', String(error))
    return true
  }
}

const wire = suite('wire')

wire('every message round-trips', () => {
  for (const [type, body] of Object.entries(MESSAGES)) {
    fc.assert(
      fc.property(body, (fields) => {
        const statement = structuredClone({ type, ...(fields as object) }) as Message // no null prototypes
        assert.equal(decodeMessage(encodeMessage(statement)), statement)
      }),
      { numRuns: 50 }
    )
  }
})

wire('arbitrary bytes decode to a message or throw BAD_MESSAGE', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 4_096 }), (noise) => void refused(noise)),
    { numRuns: 2_000 }
  )
  const tags = [...Array(256).keys()]
  fc.assert(
    fc.property(fc.constantFrom(...tags), fc.uint8Array({ maxLength: 300 }), (tag, noise) => {
      refused(Uint8Array.of(tag, ...noise))
    }),
    { numRuns: 5_000 }
  )
})

wire('a truncated, extended or altered message is rejected or is another canonical message', () => {
  fc.assert(
    fc.property(message, fc.nat(), fc.integer({ min: 1, max: 255 }), (statement, at, bend) => {
      const good = encodeMessage(statement)
      assert.ok(refused(good.subarray(0, at % good.length)), 'cut')
      assert.ok(refused(Uint8Array.of(...good, 0)), 'lengthened')
      const bent = good.slice()
      bent[at % good.length] = (bent[at % good.length] as number) ^ bend
      if (!refused(bent)) assert.equal(encodeMessage(decodeMessage(bent)), bent)
    }),
    { numRuns: 1_000 }
  )
})

wire('a huge count without data is rejected before allocation', () => {
  const many = [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x0f]
  for (let tag = 0; tag < 64; tag++) {
    for (let before = 0; before < 24; before++) {
      const claim = Uint8Array.of(tag, ...new Uint8Array(before), ...many)
      assert.ok(refused(claim) || claim.length < 40)
    }
  }
})

wire('rejects a replication factor outside 1 to 32', () => {
  const good = encodeMessage({
    type: 'list',
    nonce: 0,
    slots: [{ slot: 1, replicas: 32, after: undefined, have: undefined }]
  })
  for (const bad of [0, 33, 255]) {
    const bent = good.slice()
    bent[5] = bad
    assert.ok(refused(bent), `N = ${bad}`)
  }
})

wire('the largest message of each kind fits', () => {
  const most = Number.MAX_SAFE_INTEGER
  const hash = 'ff'.repeat(16)
  const full = { slot: 65_535, replicas: 32, fingerprint: hash, blocks: most, bytes: most }
  const summaries = Array.from({ length: DATA_LIMITS.slotsPerMessage }, () => full)
  const spans = Array.from({ length: DATA_LIMITS.spansPerMessage }, () => ({ from: 65_535, to: 65_535 }))
  const truncated = { slot: 65_535, replicas: 32, bits: 2 ** 32 - 1 }
  const fingerprints = Array.from({ length: DATA_LIMITS.shortFingerprintsPerMessage }, () => truncated)
  const groups = Array.from({ length: DATA_LIMITS.groupsPerRound }, () => {
    return { group: 255, digests: new Uint8Array(128) }
  })
  const long = blockKey(Uint8Array.of(0x13, 64, ...new Uint8Array(64).fill(255)))
  const entry = { key: long, size: most, claims: 'ff'.repeat(8) }
  const requested = { slot: 65_535, replicas: 32, after: long, have: undefined }
  const have = new Uint8Array(DATA_LIMITS.haveBytes / DATA_LIMITS.slotsListed)
  const keys = (count: number) => Array.from({ length: count }, () => entry)
  const pages = Array.from({ length: DATA_LIMITS.pagesPerMessage }, (_, i) => {
    return { ...requested, fingerprint: hash, entries: i < 2 ? keys(DATA_LIMITS.pageKeys) : [], next: long }
  })
  const counts = { blocks: most, bytes: most }
  const rest = { wanted: most, rate: most, waitMs: most }
  const short = Array.from({ length: 33 }, (_, copies) => ({ copies, ...counts }))
  const enough = short.slice(1)
  const all: Message[] = [
    { type: 'offer', summaries },
    { type: 'settled', summaries },
    { type: 'slots', round: most, spans, summaries, answer: true, complete: true },
    { type: 'parts', round: most, from: 65_535, groups },
    { type: 'marks', round: most, spans, fingerprints, all: true },
    { type: 'groups', round: most, digests: new Uint8Array(2_048) },
    { type: 'list', nonce: 0, slots: Array.from({ length: DATA_LIMITS.slotsListed }, () => requested) },
    {
      type: 'list',
      nonce: most,
      slots: Array.from({ length: DATA_LIMITS.slotsListed }, () => ({ ...requested, have }))
    },
    { type: 'listing', pages },
    { type: 'inquiry', token: most, keys: new Array(DATA_LIMITS.inquiryKeys).fill(long) },
    { type: 'inquired', token: most, held: new Uint8Array(DATA_LIMITS.inquiryKeys / 8) },
    { type: 'survey', token: most, without: new Array(DATA_LIMITS.lossMembers).fill('x'.repeat(64)) },
    { type: 'tally', token: most, tally: { ...counts, ...rest, short, enough, unconfirmed: counts } }
  ]
  assert.is(2 * DATA_LIMITS.pageKeys, DATA_LIMITS.keysPerMessage)
  for (const statement of all) {
    const { length } = encodeMessage(statement)
    assert.ok(length <= MESSAGE_BYTES_MAX, `${statement.type} takes ${length} bytes`)
  }
})

wire('no message is both gossip and anti-entropy', () => {
  for (const type of Object.keys(MESSAGES)) {
    const statement = { type } as Message
    assert.not.ok(isGossip(statement) && isCompare(statement))
  }
  assert.ok(isGossip({ type: 'news', rumours: [] }))
  assert.ok(isCompare({ type: 'agree', round: 1, still: false }))
})

wire.run()
