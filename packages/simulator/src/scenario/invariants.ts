/**
 * Invariants of a run: safety at all times, and liveness after the faults end. The checks inspect disks,
 * client replies and reported state, never the decision logic.
 */
import { type BlockKey, type Core, comparedClaims, DEFAULTS } from '@cairn/core'
import { copiesOf, read } from '../cluster/cluster.ts'
import { diskOf, type LetGo } from '../cluster/state.ts'
import { wentSince } from '../cluster/trim.ts'
import { feed, nodeOf, peerOf, runTo, runUntil } from '../engine/simulation.ts'
import { pendingOf } from './pending.ts'
import type { Scenario } from './scenario.ts'
import {
  activeNodes,
  heldKeys,
  isUp,
  keepersOf,
  letGoOf,
  PROMISE_AGE_MS,
  recordReplicated,
  shortAmong,
  undoneEnds,
  unwantedOf,
  type World
} from './world.ts'

/**
 * Surveys, a second apart, until the status must be accurate. A slow fetch moves to another member only after
 * up to half of `fetchTimeoutMs`, and surplus replicas do not count meanwhile.
 */
const STATUS_TRIES = 180
/**
 * Timeout for trimming surplus replicas. It covers attempts, retries and claim synchronisation. A member
 * learns that its surplus replica is unclaimed only when it offers it again, after 300 s.
 */
const SURPLUS_RETENTION_MS = 420_000
/** A block that was collected during a fetch is requested six more times, up to 30 s apart. */
const TIMEOUT_MS = 180_000

export class Broken extends Error {
  override readonly name = 'Broken'
}

function assertInvariant(holds: boolean, what: () => string): void {
  if (!holds) throw new Broken(what())
}

/** Checks the safety invariants. @throws Broken */
export function alwaysHolds(world: World): void {
  const { cluster } = world
  assertInvariant(world.wrong.length === 0, () => world.wrong[0] ?? '')
  const [accused] = cluster.faults
  assertInvariant(
    accused === undefined,
    () => `node ${accused?.by} convicted the honest node ${accused?.of}: ${accused?.kind}`
  )
  for (const { node, key, isGood } of cluster.reads) {
    assertInvariant(isGood, () => `${node} was given wrong bytes as ${key}`)
  }
  if (!isChanged(world)) return
  checkPromises(world)
  for (const { record } of world.puts) {
    assertInvariant(record.settlements <= 1 && record.overs <= 1, () => 'a put settled or ended twice')
    if (record.settled === undefined) continue
    for (const { receipts, wanted, reason, key } of record.settled) {
      assertInvariant(
        new Set(receipts).size === receipts.length,
        () => `two receipts of one member for ${key}`
      )
      assertInvariant(
        reason !== undefined || receipts.length >= wanted,
        () => `${key} has too few receipts and no reason`
      )
    }
    if (world.ends.has(record)) continue
    for (const { key, receipts } of record.settled) {
      if (receipts.length === 0) continue // not acknowledged
      checkExpectedHolders(world, record, key)
      recordReplicated(world, record, key)
    }
  }
  for (const [node, disk] of cluster.disks.entries()) {
    assertInvariant(disk.blocks.size <= disk.limit, () => `${node} holds more than its cap`)
    for (const key of disk.rotten) {
      assertInvariant(world.rotted.has(`${node} ${key}`), () => `${node} keeps wrong bytes as ${key}`)
    }
  }
}

/** Whether any disk or client result changed since the last check. If not, the invariants still hold. */
function isChanged({ cluster, puts, lastCheck }: World): boolean {
  let trims = cluster.letGo.length
  for (const { record } of puts) trims += record.settlements + record.overs
  let isSame = trims === lastCheck.trims
  for (const [node, disk] of cluster.disks.entries()) {
    isSame &&= lastCheck.disks[node] === disk && lastCheck.versions[node] === disk.version
    lastCheck.disks[node] = disk
    lastCheck.versions[node] = disk.version
  }
  lastCheck.trims = trims
  return !isSame
}

function checkExpectedHolders(world: World, record: World['puts'][0]['record'], key: BlockKey): void {
  for (const node of keepersOf(world, record, key)) {
    const block = diskOf(world.cluster, node).blocks.get(key)
    assertInvariant(block !== undefined, () => `node ${node} lost ${key} without a fault`)
    const claim = record.claims.get(key)
    const has = block?.claims.some(({ claimant }) => claimant === claim?.claimant)
    assertInvariant(has === true, () => `node ${node} lost a claim on ${key} without a fault`)
  }
}

/** Checks the replicas trimmed since the last check. */
function checkPromises(world: World): void {
  const { cluster, letGo } = world
  for (; letGo.checked < cluster.letGo.length; letGo.checked++) {
    const [broken] = violationsOf(world, cluster.letGo[letGo.checked] as LetGo)
    assertInvariant(broken === undefined, () => `${broken}`)
  }
}

/** Violations among all trims so far. */
export function brokenPromises(world: World): string[] {
  return world.cluster.letGo.flatMap((trim) => violationsOf(world, trim))
}

/**
 * A trim needs N promises from others. Each promiser must still have its replica, unless a fault destroyed
 * it, the node left, or it trimmed the replica on later promises.
 */
function violationsOf(world: World, trim: LetGo): string[] {
  const { cluster, taken, rotted, left } = world
  const { node, key, atMs, replicas, promised } = trim
  const others = new Set(promised.filter((other) => other !== node))
  if (others.size < replicas) return [`node ${node} trimmed ${key} with too few promises: ${[...others]}`]
  const violators = promised.filter((other, i) => {
    if (diskOf(cluster, other).blocks.get(key)?.corrupt === false || left.has(other)) return false
    const id = `${other} ${key}`
    const lostMs = Math.max(taken.get(id)?.at(-1) ?? -PROMISE_AGE_MS, rotted.get(id) ?? -PROMISE_AGE_MS)
    if (lostMs > atMs - PROMISE_AGE_MS || wentSince(letGoOf(world, key), trim, i)) return false
    return !cluster.collected.some((one) => one.node === other && one.key === key)
  })
  return violators.map((other) => `${other} promised ${node} to keep ${key}, and does not have it`)
}

/**
 * Upper bound on the time to full redundancy after the faults end. It sums failure detection, rejoining, the
 * repair delay, anti-entropy, the last retry and the transfer time.
 */
export function healWithinMs(
  { scenario: { nodes, config } }: { scenario: Pick<Scenario, 'nodes' | 'config'> },
  missingBytes: number
): number {
  const members = Math.max(1, Math.log10(nodes))
  // for the slowest configuration
  const suspicionMs = 5 * Math.max(4_000, config.suspicionMinMs ?? 0) * members
  // One dead member is tried every retryDeadMs, and an address without a member every joinRetryMaxMs.
  const rejoinMs = Math.max(5_000 * nodes, 1.25 * 60_000)
  const compareMs = 2_000 + 2 * Math.max(9_000, config.compareIdleMs ?? 0)
  const retryMs = 30_000
  const rate = 20_000 // one node's bandwidth with many small blocks, bytes per millisecond
  return suspicionMs + rejoinMs + (config.repairDelayMs ?? 0) + compareMs + retryMs + missingBytes / rate
}

/** Checks the liveness properties after the faults have ended. @throws Broken */
export function finallyHolds(world: World): void {
  const { cluster } = world
  const live = activeNodes(world).filter((node) => !world.scenario.cutOff?.nodes.includes(node))
  const bytes = shortAmong(world, live).length * 3 * 2 ** 20
  const limitMs = 2 * healWithinMs(world, bytes)
  const startMs = cluster.nowMs
  const haveConverged = () => live.every((node) => knowsAll(world, live, node))
  const convergedMs = runUntil(cluster, limitMs, haveConverged, 250)
  assertInvariant(
    convergedMs !== undefined,
    () => `the live nodes do not know each other: ${viewsOf(world, live)}`
  )
  const deaths = deathsOf(world, live)
  const healed = heals(world, live, limitMs - (cluster.nowMs - startMs))
  assertInvariant(
    healed,
    () => `${shortAmong(world, live).length} of ${heldKeys(world).size} blocks stay under-replicated`
  )
  alwaysHolds(world)
  nothingAcknowledgedIsLost(world)
  if (world.scenario.cutOff !== undefined) return
  readsEnd(world, live)
  statusIsAccurate(world, live)
  claimsAreEverywhere(world, live)
  if (live.some((node) => awaitsOthers(world, live, node))) return
  if (retainsSurplus(world)) {
    garbageIsCollected(world)
    quiesces(world, live)
  }
  surplusIsTrimmed(world, live)
  garbageIsCollected(world)
  quiesces(world, live)
  assertInvariant(deathsOf(world, live) === deaths, () => 'a live node was declared dead without a fault')
  alwaysHolds(world)
}

/**
 * Whether garbage collection may lack a quorum. A node whose departure message was lost counts as dead. If
 * the others are not a majority, collection waits until it is forgotten, which takes days.
 */
function awaitsOthers({ cluster, scenario }: World, live: readonly number[], node: number): boolean {
  const { online, dead } = (cluster.cores[node] as Core).membership.table
  return live.length <= Math.floor(Math.min(scenario.replicas, online.length + dead.length) / 2)
}

/**
 * Whether a node places exactly the live members and suspects none. A member that was suspected or dead
 * during the faults keeps its place for a while. A node that can send but not receive suspects all others for
 * good.
 */
function knowsAll({ cluster, scenario }: World, live: readonly number[], node: number): boolean {
  const { holders, membership } = cluster.cores[node] as Core
  if (holders.placement.size !== live.length) return false
  if (scenario.cutOff !== undefined) return true
  return live.every((other) => membership.table.known.get(peerOf(other))?.member.state === 'alive')
}

function viewsOf({ cluster }: World, live: readonly number[]): string {
  return live.map((node) => `${node} places ${cluster.cores[node]?.holders.placement.size}`).join(', ')
}

function deathsOf({ cluster }: World, live: readonly number[]): number {
  return cluster.deaths.filter(({ by, of }) => live.includes(by) && live.includes(of)).length
}

/** Waits until every block has N replicas, and checks that no status reports that too early. */
function heals(world: World, live: readonly number[], limitMs: number): boolean {
  const { cluster } = world
  const untilMs = cluster.nowMs + limitMs
  for (let i = 0; ; i++) {
    const all = shortAmong(world, live)
    if (all.length === 0) return true
    const before = all.filter((key) => !hasUndetectedCorruption(world, key))
    if (cluster.nowMs > untilMs) return false
    const survey = surveyOf(world, live[i % live.length] ?? 0)
    const isSafe = survey !== undefined && reportsSafe(survey, heldKeys(world).size)
    const short = new Set(shortAmong(world, live))
    const misreported = before.filter((key) => short.has(key))
    assertInvariant(
      !isSafe || misreported.length === 0,
      () => `status reports healthy, but ${misreported.length} blocks are under-replicated`
    )
    runTo(cluster, cluster.nowMs + 1_000)
  }
}

/** Whether the block has a corrupt replica that is still undetected, and therefore still counted. */
function hasUndetectedCorruption({ cluster }: World, key: BlockKey): boolean {
  return cluster.disks.some(({ rotten }) => rotten.has(key))
}

type SurveyResult = NonNullable<ReturnType<World['cluster']['surveys']['get']>>

/** Runs a survey on one node. Undefined if it does not finish. */
function surveyOf({ cluster }: World, node: number): SurveyResult | undefined {
  const request = cluster.nextId++
  feed(cluster, node, { type: 'survey', request })
  runTo(cluster, cluster.nowMs + 1_100)
  runUntil(cluster, 5_000, () => cluster.surveys.has(request)) // a silent node is asked again
  return cluster.surveys.get(request)
}

function reportsSafe({ tally, silent }: SurveyResult, blocks: number): boolean {
  const { short, unconfirmed } = tally
  return silent.length === 0 && short.length === 0 && unconfirmed.blocks === 0 && tally.blocks >= blocks
}

function nothingAcknowledgedIsLost(world: World): void {
  const keys = heldKeys(world)
  for (const { record, keys: put } of world.puts) {
    if (world.ends.has(record)) continue
    for (const key of put) {
      const isStored = keepersOf(world, record, key).length === 0 || keys.has(key)
      assertInvariant(isStored, () => `${key} was acknowledged and is lost`)
    }
  }
}

function readsEnd(world: World, live: readonly number[]): void {
  const { cluster, scenario } = world
  const reader = live[0] ?? 0
  let left = [...heldKeys(world)].filter((key) => !diskOf(cluster, reader).blocks.has(key))
  // Try twice: a read that joins one from before the end of the faults fails with it.
  for (let i = 0; i < 2 && left.length > 0; i++) {
    const reads = left.map((key) => read(cluster, reader, key, scenario.replicas))
    runUntil(cluster, 60_000, () => reads.every(({ found }) => found !== undefined), 250)
    left = reads.filter(({ found }) => found !== true).map(({ key }) => key)
  }
  assertInvariant(left.length === 0, () => `${reader} can't read ${left[0]}`)
}

function statusIsAccurate(world: World, live: readonly number[]): void {
  if (live.length < world.scenario.replicas) return // all blocks are rightly reported as under-replicated
  const requester = live[0] ?? 0
  let last = surveyOf(world, requester)
  let actual = 0
  const isAccurate = () => {
    actual = heldKeys(world).size // a put may still be in flight
    return last !== undefined && reportsSafe(last, actual) && last.tally.blocks === actual
  }
  for (let i = 0; i < STATUS_TRIES && !isAccurate(); i++) last = surveyOf(world, requester)
  const { tally, silent } = last ?? {}
  assertInvariant(
    isAccurate(),
    () => `${actual} blocks have N copies, but the survey reports ${JSON.stringify(tally)}, silent ${silent}`
  )
}

/** Whether surplus replicas are kept longer than a run lasts, as they are by default. */
function retainsSurplus({ scenario }: World): boolean {
  return (scenario.config.trimAfterMs ?? DEFAULTS.trimAfterMs) > SURPLUS_RETENTION_MS
}

/** Surplus replicas must be trimmed; with a long retention, on `gc --now`. */
function surplusIsTrimmed(world: World, live: readonly number[]): void {
  const { cluster, scenario } = world
  if (retainsSurplus(world)) for (const node of live) feed(cluster, node, { type: 'collect-now' })
  const wanted = Math.min(scenario.replicas, live.length)
  const surplus = () => [...heldKeys(world)].filter((key) => copiesOf(cluster, key).length > wanted).length
  runUntil(cluster, SURPLUS_RETENTION_MS, () => surplus() === 0, 1_000)
  assertInvariant(surplus() === 0, () => `${surplus()} blocks have more than ${wanted} copies, and keep them`)
}

/** Unclaimed blocks must be collected everywhere and permanently, and no others. */
function garbageIsCollected(world: World): void {
  // a tombstone may still be in flight
  const wanted = new Set(world.puts.flatMap(({ record, keys }) => (world.ends.has(record) ? [] : keys)))
  const before = [...heldKeys(world)].filter((key) => wanted.has(key))
  runUntil(world.cluster, SURPLUS_RETENTION_MS, () => unwantedOf(world).length === 0, 1_000)
  assertInvariant(
    unwantedOf(world).length === 0,
    () => `${unwantedOf(world).length} unclaimed blocks were not collected`
  )
  const after = heldKeys(world)
  assertInvariant(
    before.every((key) => after.has(key)),
    () => 'a claimed block was garbage-collected'
  )
  const [undone] = undoneEnds(world)
  assertInvariant(undone === undefined, () => `${undone} was resurrected after its tombstone`)
}

/** All holders of a block must have the same claims on it. */
function claimsAreEverywhere(world: World, live: readonly number[]): void {
  const { cluster } = world
  const differs = () => [...heldKeys(world)].filter((key) => !haveSameClaims(world, key, live))
  runUntil(cluster, 60_000, () => differs().length === 0, 1_000)
  assertInvariant(
    differs().length === 0,
    () => `holders disagree on the claims of ${differs().length} blocks`
  )
}

function haveSameClaims(world: World, key: BlockKey, core: readonly number[]): boolean {
  const { cluster, scenario } = world
  const holders = cluster.cores[core[0] ?? 0]?.holders.placement.order(
    Number.parseInt(key.slice(4, 8), 16),
    scenario.replicas
  )
  const texts = (holders ?? []).map((id) => {
    const { claims = [] } = diskOf(cluster, nodeOf(id)).blocks.get(key) ?? {}
    return comparedClaims(claims)
      .map(({ claimant, sequence, live }) => `${claimant} ${sequence} ${live}`)
      .join()
  })
  return new Set(texts).size <= 1
}

/** The network must become quiescent: no leaks, no block transfers and no listings. */
function quiesces(world: World, live: readonly number[]): void {
  const { cluster } = world
  runTo(cluster, cluster.nowMs + 70_000) // puts and silent transfers have ended by now
  for (const { record } of world.puts) {
    if (cluster.nodes[record.by.node]?.boot !== record.by.boot || !isUp(world, record.by.node)) continue
    assertInvariant(
      record.settlements === 1 && record.overs === 1,
      () => `the put of ${record.startedMs} ms never ends`
    )
  }
  for (const { found, node, boot, key } of cluster.reads) {
    const isDone = found !== undefined || cluster.nodes[node]?.boot !== boot || !isUp(world, node)
    assertInvariant(isDone, () => `the read of ${key} by ${node} never ends`)
  }
  // Transfers on slow links may still be finishing.
  let [moved, bytes] = [-1, 0]
  for (let i = 0; i < 6 && cluster.repaired !== moved; i++) {
    moved = cluster.repaired
    bytes = cluster.bytes
    runTo(cluster, cluster.nowMs + 20_000)
  }
  assertInvariant(
    cluster.repaired === moved,
    () => `${cluster.repaired - moved} blocks moved in an idle cluster`
  )
  const rate = (cluster.bytes - bytes) / 20 / live.length
  assertInvariant(rate < 8_192, () => `${Math.round(rate)} bytes per second per node in an idle cluster`)
  const isWanting = (node: number) => (cluster.cores[node] as Core).fetches.wants.byKey.size > 0
  runUntil(cluster, TIMEOUT_MS, () => !live.some(isWanting), 1_000)
  // A request that is being answered right now is not a leak: the next check no longer sees it.
  const isQuiescent = (node: number) =>
    Object.values(pendingOf(cluster.cores[node] as Core)).every((n) => n === 0)
  runUntil(cluster, 1_000, () => live.every(isQuiescent), 5)
  for (const node of live) nothingLeaks(world, node)
}

function nothingLeaks({ cluster }: World, node: number): void {
  for (const [what, count] of Object.entries(pendingOf(cluster.cores[node] as Core))) {
    assertInvariant(count === 0, () => `node ${node} is at rest with ${count} ${what}`)
  }
}
