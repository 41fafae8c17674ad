/** Listings of the current names, beside the removals that accumulate for good. */
import { encodeFields, LISTING_KEYS, type PeerId, type RefRecord, type RefSelection } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createAntiEntropy } from '../../src/refs/anti-entropy.ts'
import { listingsTick, onListed, startListing } from '../../src/refs/listing.ts'
import { listPage } from '../../src/refs/listing-pages.ts'
import type { ListAction } from '../../src/refs/listing-state.ts'
import { REF_PAGE } from '../../src/refs/messages.ts'
import { metadataEntries } from '../../src/refs/rules/metadata.ts'
import { applyRecords, createRefTable, dropRef, ensureRef } from '../../src/refs/table.ts'
import { encodeMessage } from '../../src/wire.ts'
import { holdersOf, peer } from '../support/data.ts'
import { cryptoOf, NETWORK, OWNER, record, voted } from '../support/refs.ts'

const holders = holdersOf(3)
const named = (name: string) => record([], { name })
const removalOf = (one: RefRecord) => record([one], { name: one.name, root: undefined })
const many = (prefix: string, length: number) => Array.from({ length }, (_, i) => named(`${prefix}${i}`))
const pinMetadata = (title: string) => metadataEntries(encodeFields({ pin: true, title }))
const titled = (title: string) => record([], { name: title.replace(' ', '-'), metadata: pinMetadata(title) })
const OLD_REMOVALS = many('old', 20).map(removalOf)

/** Counts the refs that are read from it. */
class CountingMap<K, V> extends Map<K, V> {
  reads = 0
  override get(key: K) {
    this.reads++
    return super.get(key)
  }
  override values() {
    this.reads += this.size
    return super.values()
  }
  override keys() {
    this.reads += this.size
    return super.keys()
  }
}

function member(n: number, records: readonly RefRecord[]) {
  const empty = createRefTable({ self: peer(n), network: NETWORK, crypto: cryptoOf(peer(n)), replicas: 3 })
  const stored = new CountingMap(empty.stored)
  const table = { ...empty, stored }
  const learn = (one: RefRecord) =>
    applyRecords(table, ensureRef(table, one.id, true), [voted(one, 'a', 'b')])
  for (const one of records) learn(one)
  return { table, state: createAntiEntropy(0), learn, ignores: '', hasArchive: true }
}
type Member = ReturnType<typeof member>

/** Lists on the first member. Returns the hashes of the records, and what that has cost. */
function list(members: readonly Member[], currentOnly = true, selection?: RefSelection) {
  const { state, table } = members[0] as Member
  const hasArchive = (id: PeerId) => members.some((one) => one.table.self === id && one.hasArchive)
  const context = {
    holders,
    nowMs: 0,
    eligibility: () => 'counts' as const,
    isExpired: () => false,
    hasArchive
  }
  for (const one of members) one.table.stored.reads = 0
  const actions: ListAction[] = startListing(state, table, context, {
    request: 1,
    owner: OWNER,
    currentOnly,
    ...(selection && { selection })
  })
  let bytes = 0
  for (;;) {
    const action = actions.shift()
    if (action?.type === 'refs-listed') {
      const reads = members.reduce((sum, one) => sum + one.table.stored.reads, 0)
      const listed = new Set(action.records.map((one) => one.bytes.join()))
      return { ...action, has: (one: RefRecord) => listed.has(one.bytes.join()), bytes, reads }
    }
    if (action === undefined) {
      context.nowMs += 1_000
      actions.push(...listingsTick(state, table, context))
      continue
    }
    assert.ok(action.type === 'send')
    const { to, message } = action
    const other = members.find((one) => one.table.self === to)
    if (other === undefined || other.ignores === message.type) continue
    const { type } = message
    assert.ok(
      type === 'ref-list' ||
        type === 'ref-list-others' ||
        (type === 'ref-list-keys' && other.hasArchive) ||
        type === 'ref-list-removals'
    )
    const page = listPage(other.state, other.table, context, message)
    bytes += encodeMessage(message).length + encodeMessage(page).length
    actions.push(...onListed(state, table, context, to, page))
  }
}

const sorted = (ids: readonly PeerId[]) => ids.toSorted()
const listing = suite('ref listing')

listing('the listing of the 1,000th backup costs at most twice that of the tenth', () => {
  const members = [0, 1, 2].map((n) => member(n, []))
  const states = many('state', 1_000)
  const costs = states.map((state, day) => {
    // The owner has every record, and each of the others two thirds of them.
    const learn = (one: RefRecord, i: number) => {
      for (const [n, node] of members.entries()) if (n === 0 || i % 3 !== n) node.learn(one)
    }
    learn(state, day)
    if (day >= 7) learn(removalOf(states[day - 7] as RefRecord), day - 7)
    return day === 8 || day === 9 || day >= 998 ? list(members) : undefined
  })
  const [tenth, last] = [costs[9]!, costs[999]!]
  assert.ok(states.slice(-7).every(last.has))
  assert.not(states.slice(0, -7).some(last.has))
  assert.ok(last.bytes <= 2 * tenth.bytes, `${last.bytes} bytes, against ${tenth.bytes}`)
  assert.ok(last.reads <= 2 * tenth.reads, `${last.reads} reads, against ${tenth.reads}`)
  assert.is(list(members, false).records.length, 1_000)
})

listing('a name stays removed wherever its removal and its outdated record are', () => {
  const name = named('removed')
  const versions = [[], [name], [removalOf(name)]]
  for (let i = 0; i < 3 ** 3; i++) {
    const held = [1, 3, 9].map((place) => Math.floor(i / place) % 3)
    const members = held.map((version, n) => member(n, [...OLD_REMOVALS, ...versions[version]!]))
    const result = list(members)
    assert.is(result.has(name), held.includes(1) && !held.includes(2), `${held}`)
    assert.equal([sorted(result.responders), result.silent], [sorted([0, 1, 2].map(peer)), []])
  }
})

listing('a node sends no record that the requester has', () => {
  const states = many('state', 30)
  const others = [1, 2].map((n) => member(n, [...OLD_REMOVALS, ...states]))
  const lacking = list([member(0, OLD_REMOVALS), ...others])
  const having = list([member(0, [...OLD_REMOVALS, ...states]), ...others])
  assert.ok(states.every(having.has))
  assert.ok(5 * having.bytes < lacking.bytes, `${having.bytes} bytes, against ${lacking.bytes}`)
})

listing('a node that has missed many pages of removals brings back none', () => {
  const [gone, kept] = [many('gone', REF_PAGE + 100), named('kept')]
  const result = list([member(0, []), member(1, gone.map(removalOf)), member(2, [...gone, kept])])
  assert.equal([gone.some(result.has), result.has(kept)], [false, true])
})

listing('a node counts as silent until it has answered for its removals', () => {
  const name = named('removed')
  // The requester has too many records to name them.
  const requester = member(0, [name, ...many('own', REF_PAGE)])
  const members = [requester, member(1, [removalOf(name)]), member(2, OLD_REMOVALS)]
  members[2]!.ignores = 'ref-list-removals'
  const result = list(members)
  assert.equal([result.has(name), result.silent, result.responders.length], [false, [peer(2)], 2])

  members[2]!.ignores = 'ref-list'
  assert.not(list(members).has(name), 'the second phase follows a timeout of the first')
})

listing('a name that is created again is listed, and one that was handed over is not', () => {
  const [name, other] = [named('again'), named('other')]
  const removal = removalOf(name)
  const again = record([removal], { name: name.name })
  const members = [member(0, []), member(1, [...OLD_REMOVALS, removal, other]), member(2, [removal])]
  assert.ok(list(members).has(other))
  members[1]!.learn(again)
  dropRef(members[1]!.table, other.id)
  assert.equal([again, other].map(list(members).has), [true, false])
})

const PINS = Array.from({ length: 400 }, (_, i) => titled(`title ${i}`))

listing('pages cover each record once, wherever it is, also beside a node that cannot select', () => {
  const removed = PINS.slice(0, 40)
  for (const hasArchive of [true, false]) {
    const members = [0, 1, 2].map((n) => {
      const held = [...PINS, ...removed.map(removalOf)].filter((_, i) => i % 3 === n)
      return { ...member(n, held), hasArchive: hasArchive || n !== 1 }
    })
    const pages = [list(members, true, { keys: [LISTING_KEYS.pins], limit: 70 })]
    for (let after = pages[0]?.next; after !== undefined; after = pages.at(-1)?.next)
      pages.push(list(members, true, { keys: [LISTING_KEYS.pins], limit: 70, after }))
    assert.ok(pages.every(({ records }) => records.length <= 70))
    const counts = PINS.map((pin) => pages.filter(({ has }) => has(pin)).length)
    assert.equal(
      counts,
      PINS.map((pin) => (removed.includes(pin) ? 0 : 1))
    )
  }
})

listing('the cost of a lookup and of a page does not grow with the number of pins', () => {
  const costOf = (count: number, selection: RefSelection) => {
    const members = [0, 1, 2].map((n) => member(n, PINS.slice(0, count)))
    list(members, true, selection) // builds the indexes
    return list(members, true, selection)
  }
  const lookup = { keys: [LISTING_KEYS.titled('title 7/')] }
  const [few, all] = [costOf(40, lookup), costOf(400, lookup)]
  assert.ok(all.has(PINS[7] as RefRecord))
  assert.equal([all.records.length, all.bytes, all.reads], [1, few.bytes, few.reads])
  const page = { keys: [LISTING_KEYS.pins], limit: 10 }
  assert.is(costOf(400, page).reads, costOf(300, page).reads)
})

listing('a lookup gets no record that a later one without its key has replaced, wherever each is', () => {
  const before = titled('before')
  const after = record([before], { name: before.name, metadata: pinMetadata('after') })
  const versions = [[], [before], [before, after]]
  for (let i = 0; i < 3 ** 3; i++) {
    const held = [1, 3, 9].map((place) => Math.floor(i / place) % 3)
    const members = held.map((version, n) => member(n, versions[version]!))
    const result = list(members, true, { keys: [LISTING_KEYS.titled('before')] })
    assert.is(result.has(before), held.includes(1) && !held.includes(2), `${held}`)
  }
})

listing('the index of keys follows additions, removals and handovers', () => {
  const members = [0, 1, 2].map((n) => member(n, n === 0 ? PINS.slice(0, 3) : []))
  const listed = () => PINS.slice(0, 4).map(list(members, true, { keys: [LISTING_KEYS.pins] }).has)
  assert.equal(listed(), [true, true, true, false])
  members[0]!.learn(removalOf(PINS[0]!))
  dropRef(members[0]!.table, PINS[1]!.id)
  members[0]!.learn(PINS[3]!)
  assert.equal(listed(), [false, false, true, true])
})

listing.run()
