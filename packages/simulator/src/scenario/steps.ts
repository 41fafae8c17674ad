/** Scenario steps: the effect of each fault and client operation on the cluster and on the fault history. */
import { type BlockKey, shuffle } from '@cairn/core'
import { endPut, freshKeys, put, read } from '../cluster/cluster.ts'
import { copyOf, rot, SYNC_MS } from '../cluster/disk.ts'
import { beginLeaving, goOnLeaving } from '../cluster/leaving.ts'
import { diskOf, quarantine } from '../cluster/state.ts'
import { bridge, cut, FAST, heal, LAN, partition, setLine } from '../engine/network.ts'
import { feed, kill, setClock, stall, thaw } from '../engine/simulation.ts'
import type { Act } from './scenario.ts'
import {
  activeNodes,
  after,
  crash,
  cutPowerOf,
  exchangeDisk,
  heldKeys,
  isActive,
  isHeld,
  isUp,
  join,
  logEvent,
  remaining,
  start,
  unclaimedKeys,
  type World
} from './world.ts'

/** The longest time until a scrubber finds damage. */
const SCRUB_MS = 240_000
/** The interval, ms, and number of a leaving node's handoff checks. */
const LEAVE_POLL_MS = 250
const LEAVE_POLLS = 160

/** Client operations, which are not logged. */
const CLIENT_ACTS: readonly Act['type'][] = ['put', 'put-again', 'read', 'end']
/** Steps that a frozen node cannot take. It can still be killed, cut off, or lose its disk. */
const NEEDS_RUNNING: readonly Act['type'][] = [...CLIENT_ACTS, 'leave', 'stall']

export function act(world: World, step: Act): void {
  if ('node' in step && !isActive(world, step.node)) {
    actOnInactive(world, step)
    return
  }
  if (step.type === 'start' || step.type === 'join') return // already running
  if ('node' in step && NEEDS_RUNNING.includes(step.type) && isHeld(world, step.node)) return
  if (!CLIENT_ACTS.includes(step.type)) logEvent(world, JSON.stringify(step))
  // `ACTS` maps each step type to its function
  const perform = ACTS[step.type] as (world: World, step: Act) => void
  perform(world, step)
}

/** The only steps that apply to a node that is down or not a member: start and join. */
function actOnInactive(world: World, { type, node }: Act & { node: number }): void {
  if (type === 'start' && !world.cluster.nodes[node]?.up) start(world, node)
  else if (type === 'join' && world.outside.delete(node)) join(world, node)
  else return
  logEvent(world, `${type} ${node}`)
}

const ACTS: {
  [T in Exclude<Act['type'], 'start' | 'join'>]: (world: World, step: Act & { type: T }) => void
} = {
  'restart-all': (world, { downMs }) => {
    const nodes = activeNodes(world)
    for (const node of nodes) cutPowerOf(world, node)
    for (const node of nodes) after(world, downMs + 37 * node, () => startIfDown(world, node))
  },
  cut: ({ cluster }, { from, to }) => cut(cluster.network, from, to),
  partition: ({ cluster }, { side, over }) => {
    if (over === undefined) partition(cluster.network, [side])
    else bridge(cluster.network, over, side)
  },
  weather: ({ cluster }, { link }) => {
    cluster.network.link = link
  },
  heal: ({ cluster, scenario }) => {
    heal(cluster.network)
    cluster.network.link = scenario.link
  },
  calm: (world) => endFaults(world),
  put: ({ cluster, puts }, step) => {
    const keys = freshKeys(cluster, step.count)
    puts.push({ keys, record: put(cluster, step.node, keys, step) })
  },
  'put-again': ({ cluster, puts }, step) => {
    const earlier = puts[step.put % Math.max(1, puts.length)]
    if (earlier === undefined) return
    const options = { ...step, size: earlier.record.size }
    puts.push({ keys: earlier.keys, record: put(cluster, step.node, earlier.keys, options) })
  },
  read: (world, step) => readPut(world, step.node, step.put),
  end: (world, step) => end(world, step.node, step.put),
  leave: (world, { node }) => leave(world, node),
  stall: ({ cluster }, { node, forMs }) => stall(cluster, node, forMs),
  'slow-link': (world, { node, rate, downRate, queueMs, forMs }) => {
    const { network } = world.cluster
    setLine(network, node, { up: rate, down: downRate, queueMs })
    after(world, forMs, () => setLine(network, node, { up: FAST }))
  },
  clock: ({ cluster }, step) => setClock(cluster, step.node, step),
  crash: (world, { node }) => crash(world, node),
  'power-cut': (world, { node }) => cutPowerOf(world, node),
  'power-cut-at-receipt': ({ armed }, { node }) => void armed.add(node),
  restart: (world, { node, downMs }) => {
    crash(world, node)
    after(world, downMs, () => startIfDown(world, node))
  },
  'replace-disk': (world, { node }) => exchangeDisk(world, node, undefined),
  'back-up': ({ cluster, backups }, { node }) => void backups.set(node, copyOf(diskOf(cluster, node))),
  restore: (world, { node }) => {
    if (world.backups.has(node)) exchangeDisk(world, node, world.backups.get(node))
  },
  rot: (world, { node, count }) => corruptReplicas(world, node, count),
  fill: (world, { node, to }) => {
    const disk = diskOf(world.cluster, node)
    disk.limit = disk.blocks.size + disk.written.length + to
    if (!isHeld(world, node))
      feed(world.cluster, node, { type: 'free-space', isShort: true, isNearlyFull: true })
  },
  'slow-disk': ({ cluster }, { node, to }) => {
    diskOf(cluster, node).syncMs = to
  },
  lie: (world, { node, forMs }) => {
    const disk = diskOf(world.cluster, node)
    disk.lieMs = forMs
    after(world, forMs, () => {
      disk.lieMs = 0
    })
  },
  garble: (world, step) => during(world, world.cluster.garbling, step),
  unreadable: (world, step) => during(world, world.cluster.unreadable, step)
}

function startIfDown(world: World, node: number): void {
  if (!isUp(world, node)) start(world, node)
}

function during(world: World, set: Set<number>, { node, forMs }: { node: number; forMs: number }): void {
  set.add(node)
  after(world, forMs, () => set.delete(node))
}

function readPut(world: World, node: number, nth: number): void {
  const { cluster, puts } = world
  const chosen = puts[nth % Math.max(1, puts.length)]
  for (const key of chosen?.keys ?? []) {
    if (!diskOf(cluster, node).blocks.has(key)) read(cluster, node, key, world.scenario.replicas)
  }
}

function end({ cluster, puts, ends }: World, node: number, nth: number): void {
  const chosen = puts[nth % Math.max(1, puts.length)]
  if (chosen === undefined) return
  ends.set(chosen.record, [
    ...(ends.get(chosen.record) ?? []),
    endPut(cluster, node, chosen.record, chosen.keys)
  ])
}

function corruptReplicas(world: World, node: number, count: number): void {
  const { cluster, random } = world
  const disk = diskOf(cluster, node)
  for (const key of shuffle(random, [...disk.blocks.keys()]).slice(0, count)) {
    rot(disk, key)
    world.rotted.set(`${node} ${key}`, cluster.nowMs)
  }
  after(world, Math.floor(random() * SCRUB_MS), () => scrub(world, node))
}

/** Verifies all replicas and quarantines corrupt ones. */
export function scrub(world: World, node: number): void {
  const { cluster } = world
  if (!isUp(world, node) || isHeld(world, node)) return
  for (const key of diskOf(cluster, node).rotten) quarantine(cluster, node, key, world.scenario.replicas)
}

/** Hands all blocks over and leaves. On timeout, the node stays `leaving` until its next start. */
function leave(world: World, node: number): void {
  const { cluster, scenario } = world
  if (activeNodes(world).length <= scenario.replicas + 1) return
  const boot = cluster.nodes[node]?.boot
  const held = [...diskOf(cluster, node).blocks.keys()]
  const leaving = beginLeaving(cluster, node)
  if (leaving === undefined) return
  const poll = (polls: number) => {
    const disk = diskOf(cluster, node)
    if (!isUp(world, node) || cluster.nodes[node]?.boot !== boot) return
    const isBusy = isHeld(world, node) || disk.changed.size > 0 || disk.written.length > 0
    const progress = isBusy ? 'waits' : goOnLeaving(cluster, leaving)
    if (progress === 'waits' && polls > 0) after(world, LEAVE_POLL_MS, () => poll(polls - 1))
    if (progress !== 'gone') return
    world.left.add(node)
    logEvent(world, `${node} left`)
    checkHandoff(world, node, held)
    after(world, 100, () => kill(cluster, node))
  }
  after(world, LEAVE_POLL_MS, () => poll(LEAVE_POLLS))
}

/** Checks a completed handoff: other nodes must have every block that it held, except unclaimed ones. */
function checkHandoff(world: World, node: number, held: readonly BlockKey[]): void {
  const keys = heldKeys(world)
  const unclaimed = unclaimedKeys(world, [...remaining(world), node])
  for (const key of held) {
    if (unclaimed.has(key)) continue
    const wasDestroyed = [...world.cluster.nodes.keys()].some((other) => {
      return world.taken.has(`${other} ${key}`) || world.rotted.has(`${other} ${key}`)
    })
    const has = keys.has(key)
    if (!has && !wasDestroyed) world.wrong.push(`${node} left with the last copy of ${key}`)
  }
}

/** Ends all faults: every node is up, connected and running again, except those that left. */
export function endFaults(world: World): void {
  const { cluster, scenario } = world
  const { network } = cluster
  world.deliveredMs = Math.max(world.deliveredMs, ...network.upMs, ...network.downMs)
  heal(network)
  network.link = LAN
  world.armed.clear()
  for (const set of [cluster.garbling, cluster.unreadable]) set.clear()
  for (const [node, { frozenUntilMs }] of cluster.nodes.entries()) {
    setLine(network, node, { up: FAST })
    network.upMs[node] = Math.min(network.upMs[node] ?? 0, cluster.nowMs)
    network.downMs[node] = Math.min(network.downMs[node] ?? 0, cluster.nowMs)
    const disk = diskOf(cluster, node)
    Object.assign(disk, { syncMs: SYNC_MS, lieMs: 0 })
    if (world.left.has(node) || world.outside.has(node)) continue
    // A node that could not finish leaving is restarted as a normal member.
    if (!isUp(world, node) || cluster.cores[node]?.placementRecord.state === 'leaving') start(world, node)
    else if (frozenUntilMs > cluster.nowMs) thaw(cluster, node)
    setClock(cluster, node, { rate: 1 })
    freeCapacity(world, node)
    after(world, 1_000, () => scrub(world, node))
  }
  logEvent(world, `calm: ${activeNodes(world).length} of ${scenario.nodes}`)
}

/** Removes a disk's capacity limit and notifies its core. */
function freeCapacity({ cluster }: World, node: number): void {
  const disk = diskOf(cluster, node)
  if (disk.limit === Number.POSITIVE_INFINITY) return
  disk.limit = Number.POSITIVE_INFINITY
  feed(cluster, node, { type: 'describe', metadata: { full: false } })
  feed(cluster, node, { type: 'free-space', isShort: false })
}
