/** Random clients of a bucket simulation. They work in bursts, so that their operations overlap. */
import { pick, type Random, sleep, type Task } from '@cairn/core'
import { type History, UNKNOWN } from './history.ts'
import type { BucketWorld } from './hosts.ts'
import {
  type BucketCommand,
  type KeyChange,
  OBJECT_KEYS,
  PART_KEYS,
  PARTS_PREFIX,
  UPLOAD_KEY
} from './model.ts'
import { createProcess } from './world.ts'

/** All clients start a burst at multiples of this, ms. */
const BURST_EVERY_MS = 2_000
const BURST_OPERATIONS_MAX = 2
/** A client's delay before an operation, at most, ms: about one commit. */
const THINK_MS = 12

interface Client {
  readonly random: Random
  /** The result of its last operation, which may be a value. */
  last: string
  /** Hexadecimal, so that it fits an ETag. */
  newValue(): string
}

const oneOf = <T>(random: Random, items: readonly T[]): T => items[pick(random, items.length)] as T
const write = (...changes: KeyChange[]): BucketCommand[] => [{ type: 'write', changes }]

/** Each gives the commands of one step, and has a weight. */
const STEPS: readonly (readonly [
  number,
  (client: Client, key: string) => (() => BucketCommand)[] | BucketCommand[]
])[] = [
  [6, ({ newValue }, key) => write({ key, value: newValue() })],
  [3, (_, key) => write({ key })],
  [2, ({ newValue }, key) => write({ key, value: newValue(), ifNoneMatch: '*' })],
  [1, (_, key) => write({ key, ifMatch: '*' })],
  [3, (client, key) => [() => ({ type: 'get', key }), () => compareAndSwap(client, key)]],
  [3, (_, key) => [{ type: 'get', key }]],
  [4, ({ random }) => [{ type: 'list', prefix: oneOf(random, ['', '', '', 'dir/', PARTS_PREFIX]) }]],
  [1, multipartUpload],
  [2, () => [{ type: 'create' }]],
  [1, () => [...write(...OBJECT_KEYS.map((key) => ({ key }))), { type: 'remove' }, { type: 'create' }]]
]
const DRAW = STEPS.flatMap(([weight, step]) => Array<typeof step>(weight).fill(step))

function compareAndSwap({ last, newValue }: Client, key: string): BucketCommand {
  const condition = /^[0-9a-f]+$/.test(last) ? { ifMatch: last } : { ifNoneMatch: '*' as const }
  return { type: 'write', changes: [{ key, value: newValue(), ...condition }] }
}

/** The commits of the S3 gateway: begin, a part, and then completion or abort. */
function multipartUpload({ random, newValue }: Client, key: string): BucketCommand[] {
  const parts = PART_KEYS.map((part) => ({ key: part }))
  return [
    ...write({ key: UPLOAD_KEY, value: newValue() }),
    ...write({ key: oneOf(random, PART_KEYS), value: newValue() }),
    ...(pick(random, 4) === 0
      ? [...write({ key: UPLOAD_KEY }), ...write(...parts)]
      : write({ key, value: newValue() }, { key: UPLOAD_KEY, ifMatch: '*' }, ...parts))
  ]
}

/** @param historyNow the bucket that the clients work on at the moment */
export function* runClient(world: BucketWorld, historyNow: () => History, untilMs: number): Task<void> {
  const { cluster, random } = world
  const clock = createProcess(world)
  const client: Client = { random, last: '', newValue: () => (++world.ids).toString(16) }
  while (cluster.nowMs < untilMs) {
    const history = historyNow()
    const steps = Array.from({ length: 1 + pick(random, BURST_OPERATIONS_MAX) }, () => oneOf(random, DRAW))
    if (history.operations.length === 0 || client.last === 'NOT_FOUND')
      steps.unshift(() => [{ type: 'create' }])
    for (const next of steps.flatMap((step) => [...step(client, oneOf(random, OBJECT_KEYS))])) {
      yield* sleep(clock, pick(random, THINK_MS))
      const command = typeof next === 'function' ? next() : next
      client.last = yield* history.perform(...routeOf(world, command))
      if (client.last === UNKNOWN) break
    }
    yield* sleep(clock, BURST_EVERY_MS - (cluster.nowMs % BURST_EVERY_MS))
  }
}

/** Half of the writes to an encrypted bucket are built by the library, which needs no node with the key. */
function routeOf(world: BucketWorld, command: BucketCommand): [number | 'library', BucketCommand] {
  const { cluster, random, members, kind, keyless } = world
  if (kind === 'encrypted' && pick(random, 2) === 0) {
    if (command.type === 'create') return ['library', command]
    if (command.type === 'write') {
      return ['library', { ...command, lenient: command.changes.every(({ value }) => value === undefined) }]
    }
  }
  const eligible = [...members].filter((node) => cluster.nodes[node]?.up && !keyless.has(node))
  return [oneOf(random, eligible.length > 0 ? eligible : [...members]), command]
}
