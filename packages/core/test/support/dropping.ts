/**
 * Breadth-first search of all histories of one pin on nodes that need no quorum, with the real rules for
 * merging, dropping and void records. From each state the nodes exchange everything. The pin must then exist
 * if and only if some node has a put whose removal no node had learned.
 */
import { encodeFields, metadataEntries, type PeerId, type RefRecord } from '@cairn/core'
import { emptyEntry, mergeEntry, type RefEntry, recordsOf } from '../../src/refs/rules/entry.ts'
import { type Dot, dotText, goneSetOf, parseDot } from '../../src/refs/rules/gone-set.ts'
import { metadataByKey } from '../../src/refs/rules/metadata.ts'
import { adoptedUploads, claimsAnew, claimsWith } from '../../src/refs/rules/pin-claims.ts'
import { mergePuts, putsOf } from '../../src/refs/rules/pin-puts.ts'
import { isUnseenPut } from '../../src/refs/rules/stale-pins.ts'
import { dotsOf, isDroppable, pruneEntry, withoutVoid } from '../../src/refs/rules/void-pins.ts'
import { OWNER, record, voted } from './refs.ts'

export const BUGS = [
  'no bit',
  'bit before the claims end',
  'dot used again after a restore',
  'one gone put makes a record void',
  'put relies on earlier claims',
  'own claims are dropped'
] as const

export interface Scope {
  readonly nodes: number
  readonly puts: number
  /** Restores of a snapshot, and losses of a gone set. */
  readonly faults: number
  /** Whether a put may claim under the id of its ref. */
  readonly hasOwnClaims?: boolean
  readonly bug?: (typeof BUGS)[number]
}

interface Node {
  /** As `recordsOf` orders them. */
  readonly records: readonly RefRecord[]
  readonly gone: readonly string[]
  /** The puts whose removal it has learned. Only the check reads this. */
  readonly removed: readonly string[]
  /** Only `dot used again after a restore` reads this. */
  readonly counter: number
}

interface State {
  readonly nodes: readonly Node[]
  /** Of the first node. */
  readonly snapshot: Node | undefined
  readonly puts: number
  readonly faults: number
  /** The hashes of the removals whose claims have ended, and their uploads. */
  readonly ended: readonly string[]
  /** The uploads of all removals. */
  readonly unpinned: readonly string[]
  /** The sequence of the tombstones under the id of the ref. */
  readonly tombstone: number
}

const NAME = `bafk${'a'.repeat(55)}`
const ROOT = Uint8Array.of(1, 0x55, 0, 0)
const VOTER = 'voter' as PeerId
const ID = record([], { name: NAME }).id

const union = (...lists: (readonly string[])[]): string[] => [...new Set(lists.flat())].sort()
const goneOf = ({ gone }: Node) => goneSetOf(gone.map((id) => parseDot(id) as Dot))
const dotsIn = (one: RefRecord): string[] => putsOf(one).map(({ id }) => id)
const viewOf = (one: RefRecord) => ({ ...one, metadata: metadataByKey(one.metadata) })

function uploadsIn(one: RefRecord): string[] {
  const { uploads, past } = adoptedUploads(one, OWNER)
  return [...uploads, ...past]
}

const known = new Map<string, ReturnType<typeof voted>>()
const committed = (one: RefRecord) => known.getOrInsertComputed(one.hash, () => voted(one, VOTER))

const signed = new Map<string, RefRecord>()
function successor(
  last: RefRecord | undefined,
  root: Uint8Array | undefined,
  metadata: Record<string, string>
): RefRecord {
  return signed.getOrInsertComputed(JSON.stringify([last?.hash, root, metadata]), () => {
    const history = last ? [{ sequence: last.sequence, root: last.root }, ...last.history] : []
    const body = { name: NAME, root, history, electorate: [VOTER], metadata: metadataEntries(metadata) }
    return record(last ? [last] : [], body)
  })
}

function entryOf(records: readonly RefRecord[]): RefEntry {
  const entry = emptyEntry(ID)
  mergeEntry(entry, records.map(committed))
  return entry
}

function learn(node: Node, { records = [], gone = [] }: Partial<Node>, { bug }: Scope): Node {
  const grown = { ...node, gone: union(node.gone, gone) }
  const bits = goneOf(grown)
  const entry = entryOf(node.records)
  pruneEntry(bits, entry)
  mergeEntry(entry, withoutVoid(bits, records.map(committed)))
  pruneEntry(bits, entry)
  const isKept = (one: RefRecord) =>
    bug !== 'one gone put makes a record void' || !dotsIn(one).some((id) => grown.gone.includes(id))
  const removals = records.filter(({ root }) => root === undefined)
  return {
    ...grown,
    records: recordsOf(entry)
      .map((one) => one.record)
      .filter(isKept),
    removed: union(node.removed, gone, ...removals.map(dotsIn))
  }
}

function put(state: State, at: number, isOwn: boolean, scope: Scope): Node {
  const node = state.nodes[at] as Node
  const [best] = node.records
  const now = best && viewOf(best)
  const counter = scope.bug === 'dot used again after a restore' ? node.counter : state.puts
  const added = { sequence: (best?.sequence ?? 0) + 1, id: dotText({ run: `${at}`.repeat(14), counter }) }
  const isReused = scope.bug === 'put relies on earlier claims' && best?.root !== undefined
  const upload = `${state.puts + 1}`.repeat(64)
  const claims = isReused ? now?.metadata : isOwn ? claimsAnew(now) : claimsWith(now, upload)
  const metadata = { ...claims, ...encodeFields({ pin: true, puts: mergePuts([added, ...putsOf(best)]) }) }
  return { ...learn(node, { records: [successor(best, ROOT, metadata)] }, scope), counter: node.counter + 1 }
}

function* stepsOfNode(state: State, at: number, scope: Scope): Generator<[string, Partial<State>, Node]> {
  const { bug } = scope
  const node = state.nodes[at] as Node
  const [best, fork] = node.records
  for (const isOwn of state.puts === scope.puts ? [] : scope.hasOwnClaims ? [false, true] : [false])
    yield [isOwn ? 'puts with own claims' : 'puts', { puts: state.puts + 1 }, put(state, at, isOwn, scope)]
  for (const [from, { records, gone }] of state.nodes.entries()) {
    if (from === at) continue
    yield [`gets the records of ${from}`, {}, learn(node, { records }, scope)]
    yield [`gets the bits of ${from}`, {}, learn(node, { gone }, scope)]
  }
  if (at === 0 && state.faults < scope.faults) {
    const faults = state.faults + 1
    const removed = union(...node.records.filter(({ root }) => root === undefined).map(dotsIn))
    if (state.snapshot === undefined) yield ['is copied', { snapshot: node }, node]
    else yield ['is restored', { faults, snapshot: undefined }, state.snapshot]
    if (node.gone.length > 0)
      yield ['loses its bits', { faults, snapshot: undefined }, { ...node, gone: [], removed }]
  }
  if (best === undefined) return
  if (best.root !== undefined) {
    yield [
      'removes',
      { unpinned: union(state.unpinned, uploadsIn(best)) },
      learn(node, { records: [successor(best, undefined, viewOf(best).metadata)] }, scope)
    ]
    return
  }
  const tombstone = Math.max(state.tombstone, adoptedUploads(best, OWNER).hasOwnClaims ? best.sequence : 0)
  yield ['ends the claims', { ended: union(state.ended, [best.hash], uploadsIn(best)), tombstone }, node]
  const isCollected = state.ended.includes(best.hash) || bug === 'bit before the claims end'
  if (fork !== undefined || !isCollected || !(isDroppable(best) || bug === 'own claims are dropped')) return
  const gone = (dotsOf(best) ?? []).map(dotText)
  yield ['DROPS', {}, bug === 'no bit' ? { ...node, records: [] } : learn(node, { gone }, scope)]
}

function violationIn(state: State, scope: Scope): string | undefined {
  const { nodes, ended, tombstone } = state
  const removed = union(...nodes.map((node) => node.removed))
  const held = nodes.flatMap(({ records }) => records)
  const isEnded = (one: RefRecord) => uploadsIn(one).every((id) => ended.includes(id))
  const merged = nodes.reduce((all, node) => learn(all, node, scope))
  const records = merged.records.map(viewOf)
  // The merge of a fork adds its unseen put again.
  const live = merged.records.filter(
    (one, i) => one.root !== undefined && (i === 0 || isUnseenPut(viewOf(one), records))
  )
  // Its upload tells a put from an earlier one with the same dot.
  const isRemoved = (one: RefRecord) => dotsIn(one).every((id) => removed.includes(id))
  const isNew = (one: RefRecord) =>
    adoptedUploads(one, OWNER).uploads.some((id) => !state.unpinned.includes(id))
  const mustExist = held.some((one) => !isRemoved(one) || isNew(one))
  if (live.length > 0 && !mustExist) return 'a removal is undone'
  if (live.length === 0 && mustExist) return 'a put is lost'
  const isUnprotected = (one: RefRecord) =>
    adoptedUploads(one, OWNER).uploads.some((id) => ended.includes(id))
  // A fault may take the only copy of a removal whose claims have ended, with or without a drop.
  if (live.length > 0 && live.every(isUnprotected) && state.faults === 0) return 'a pin has no claims'
  const isForgotten = merged.records.length === 0
  if (isForgotten && merged.gone.length > 0 && tombstone > 0 && state.faults === 0)
    return 'new claims would lose against tombstones'
  const isLeaked = (one: RefRecord) => dotsIn(one).every((id) => merged.gone.includes(id)) && !isEnded(one)
  return isForgotten && held.some(isLeaked) ? 'a void record has claims that never end' : undefined
}

function keyOf({ nodes, snapshot, ...rest }: State, { bug }: Scope): string {
  const ofNode = ({ records, gone, removed, counter }: Node) =>
    `${records.map(({ hash }) => hash.slice(0, 8))} ${gone} ${removed} ${bug === undefined ? '' : counter}`
  return JSON.stringify([nodes.map(ofNode), snapshot && ofNode(snapshot), rest])
}

/** `violation` has the shortest history that breaks a rule, and then the rule. */
export function exploreDrops(scope: Scope): { states: number; withBits: number; violation?: string[] } {
  const empty: Node = { records: [], gone: [], removed: [], counter: 0 }
  const nodes = Array.from({ length: scope.nodes }, () => empty)
  const first: State = {
    nodes,
    snapshot: undefined,
    puts: 0,
    faults: 0,
    ended: [],
    unpinned: [],
    tombstone: 0
  }
  const seen = new Set([keyOf(first, scope)])
  const queue = [{ state: first, steps: [] as string[] }]
  let withBits = 0
  for (const { state, steps } of queue) {
    const violation = violationIn(state, scope)
    if (violation !== undefined) return { states: seen.size, withBits, violation: [...steps, violation] }
    if (state.nodes.some(({ gone }) => gone.length > 0)) withBits++
    for (const at of state.nodes.keys()) {
      for (const [step, changes, node] of stepsOfNode(state, at, scope)) {
        const next = { ...state, ...changes, nodes: state.nodes.with(at, node) }
        const key = keyOf(next, scope)
        if (!seen.has(key)) queue.push({ state: next, steps: [...steps, `${at} ${step}`] })
        seen.add(key)
      }
    }
  }
  return { states: seen.size, withBits }
}
