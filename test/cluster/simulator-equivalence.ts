// beside others
/**
 * Equivalence of simulator and production loop. Replaying a simulated node's events through the real event
 * loop, at the same times, yields identical actions at identical times.
 */
// limit: 180 s
import { type CoreAction, type CoreEvent, coreDeadline, createCore, seeded } from '@cairn/core'
import { startLoop, type Timing } from '@cairn/node'
import {
  type Cluster,
  createRefWorld,
  feed,
  freshKeys,
  hash256,
  kill,
  metadataOf,
  peerOf,
  put,
  read,
  refsOf,
  restart,
  runIdOf,
  runTo,
  seals,
  simulateCluster
} from '@cairn/simulator'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const one = suite('one core')

/** The script covers typical user actions in the first minute of a network. */
const END_MS = 60_000
const NODES = 5
const WATCHED = 0
const LINK = { delayMsMin: 1, delayMsMax: 1, loss: 0.05, duplication: 0.02 }
const VERSION = '0.3.0+v'
const CONFIG = { repairDelayMs: 3_000 }

interface Reported<T> {
  atMs: number
  what: T
}

interface Lived {
  events: Reported<CoreEvent>[]
  actions: Reported<string>[]
}

const text = (action: CoreAction): string =>
  JSON.stringify(action, (_, value) => {
    if (value instanceof Map || value instanceof Set) return [...value]
    return value instanceof Uint8Array ? [...value] : value
  })

/** Records one node's input events, including ticks, and its actions. */
function watch(cluster: Cluster): Lived {
  const lived: Lived = { events: [], actions: [] }
  const node = cluster.nodes[WATCHED]
  if (node === undefined) throw new RangeError('no such node')
  const { step, deadline } = node.core
  node.core = {
    deadline,
    step(event, atMs) {
      lived.events.push({ atMs, what: event as CoreEvent })
      const actions = step(event, atMs)
      for (const action of actions) lived.actions.push({ atMs, what: text(action as CoreAction) })
      return actions
    }
  }
  return lived
}

function live(seed: number): Lived {
  const cluster = simulateCluster({ seed, nodes: NODES, link: LINK, config: CONFIG, version: () => VERSION })
  const lived = watch(cluster)
  for (const node of [1, 2, 3, 4]) feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  runTo(cluster, 5_000)
  const keys = freshKeys(cluster, 40)
  put(cluster, WATCHED, keys)
  runTo(cluster, 10_000)
  kill(cluster, 3)
  put(cluster, WATCHED, freshKeys(cluster, 20), { ack: 'quorum' })
  runTo(cluster, 30_000)
  for (const key of keys) read(cluster, WATCHED, key)
  restart(cluster, 3)
  feed(cluster, 3, { type: 'join', addresses: [peerOf(1)] })
  feed(cluster, WATCHED, { type: 'survey', request: 1 })
  runTo(cluster, 45_000)
  feed(cluster, WATCHED, { type: 'leave' })
  runTo(cluster, END_MS)
  return lived
}

/** Replays the events through the shell's loop. Each tick must come from the loop's own timer. */
function liveAgain(seed: number, events: readonly Reported<CoreEvent>[]): Reported<string>[] {
  const clock = { nowMs: 0 }
  let timer: { atMs: number; run: () => void } | undefined
  const timing: Timing = {
    nowMs: () => clock.nowMs,
    after(ms, run) {
      timer = { atMs: clock.nowMs + ms, run }
      return () => {
        timer = undefined
      }
    },
    soon() {
      throw new Error('time stands still within an event: nothing is put off')
    }
  }
  const id = peerOf(WATCHED)
  const attributes = { ...metadataOf(WATCHED), capacity: 2 ** 40, zone: undefined, version: VERSION }
  const crypto = { sha256: hash256, ...seals(id) }
  const random = seeded((seed * 1_000_003 + WATCHED * 8_191) | 0)
  const refs = refsOf(createRefWorld(NODES), WATCHED)
  const options = {
    id,
    facts: attributes,
    incarnation: 0,
    life: runIdOf(0),
    config: CONFIG,
    random,
    crypto,
    refs
  }
  const core = createCore(options, 0)
  const actions: Reported<string>[] = []
  const loop = startLoop(core, {
    timing,
    perform: (action) => void actions.push({ atMs: clock.nowMs, what: text(action) }),
    failed(error) {
      throw error
    }
  })
  let lastMs = -1
  for (const { atMs, what } of events) {
    // A timer that fires before the deadline is only rescheduled.
    while (timer !== undefined && timer.atMs < atMs) {
      clock.nowMs = timer.atMs
      assert.ok(coreDeadline(core) > clock.nowMs, `a tick at ${clock.nowMs} that the simulator had not`)
      timer.run()
    }
    assert.ok(timer !== undefined, 'the shell waits for its next tick')
    clock.nowMs = atMs
    if (what.type === 'tick') {
      // After each event the shell sets its timer at least 1 ms ahead. A tick due in the same millisecond as
      // an event therefore fires 1 ms later than in the simulator.
      const isDelayed = timer.atMs === atMs + 1 && lastMs === atMs
      if (!isDelayed) assert.is(timer.atMs, atMs, 'the tick is due when the simulator had it')
      timer.run()
    } else loop.dispatch(what)
    lastMs = atMs
  }
  loop.stop()
  return actions
}

for (const seed of [1, 2, 3]) {
  one(`the same script gives the same actions in both, seed ${seed}`, () => {
    const { events, actions } = live(seed)
    const again = liveAgain(seed, events)
    const kinds = new Set(actions.map(({ what }) => (JSON.parse(what) as CoreAction).type))
    for (const kind of ['send', 'member', 'send-blocks', 'put-settled', 'surveyed', 'look-up'] as const) {
      assert.ok(kinds.has(kind), `the script leads to ${kind}`)
    }
    assert.ok(events.filter(({ what }) => what.type === 'tick').length > 100)
    const first = actions.findIndex((action, i) => JSON.stringify(action) !== JSON.stringify(again[i]))
    assert.is(first, -1, `action ${first}: ${JSON.stringify([actions[first], again[first]]).slice(0, 500)}`)
    assert.is(again.length, actions.length)
  })
}

one.run()
