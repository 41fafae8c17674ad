import {
  type ArchivedItem,
  addToSum,
  compareArchives,
  createSharedSums,
  decode,
  encode,
  GROUP_SLOTS,
  type RefClass,
  rangeRequestCodec,
  rangeSummariesCodec,
  refSlot,
  type SharedArchive,
  summarizeRanges,
  sumOfDigest,
  toUtf8
} from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { seeded } from '../../src/base/random.ts'
import type { Task } from '../../src/base/task.ts'
import { sha256 } from '../support/data.ts'

const hashOf = (text: string): string => sha256(toUtf8(text)).toHex()

/** The version of each ref, by id. The higher one wins a merge. */
type Versions = Map<string, number>

// biome-ignore lint/correctness/useYield: a task that never waits
function* done<T>(value: T): Task<T> {
  return value
}

function run<T>(task: Task<T>): T {
  const { done: isDone, value } = task.next()
  assert.ok(isDone, 'no port waits')
  return value as T
}

/** Like the archive between two checkpoints, it does not follow later changes. */
function archiveOf(versions: Versions, onRead: (refs: number) => void = () => undefined): SharedArchive {
  const items = [...versions].map(([id, version]) => ({
    id,
    digest: hashOf(`${id} ${version}`).slice(0, 16)
  }))
  const slots = Map.groupBy(items, ({ id }) => refSlot(id))
  const sumOf = (some: ArchivedItem[]) => some.map(({ digest }) => sumOfDigest(digest)).reduce(addToSum, 0)
  const partitions = [...slots].map(([slot, some]) => ({ slot, sum: sumOf(some), refClass: {} as RefClass }))
  const groups = Map.groupBy(partitions, ({ slot }) => Math.floor(slot / GROUP_SLOTS))
  const within = (first: number, end: number) =>
    (groups.get(Math.floor(first / GROUP_SLOTS)) ?? []).filter(({ slot }) => slot >= first && slot < end)
  return {
    sumOfSlots: createSharedSums({ within, versionOf: (group) => Number(groups.has(group)) }, () => true),
    items(prefix) {
      const found = (slots.get(refSlot(prefix)) ?? []).filter(({ id }) => id.startsWith(prefix))
      onRead(found.length)
      return done(found)
    }
  }
}

function compare(ours: Versions, theirs: Versions, seed = 1) {
  const cost = { requests: 0, bytes: 0, exchanged: 0, read: 0 }
  const onRead = (refs: number): void => {
    cost.read += refs
  }
  const peer = archiveOf(theirs, onRead)
  const result = run(
    compareArchives({
      shared: archiveOf(ours, onRead),
      random: seeded(seed),
      *query(ranges) {
        const request = encode(rangeRequestCodec, ranges)
        const response = encode(
          rangeSummariesCodec,
          yield* summarizeRanges(peer, decode(rangeRequestCodec, request))
        )
        cost.requests++
        cost.bytes += request.length + response.length
        return decode(rangeSummariesCodec, response)
      },
      exchange(ids) {
        cost.exchanged += ids.length
        for (const id of ids) {
          const latest = Math.max(ours.get(id) ?? 0, theirs.get(id) ?? 0)
          for (const versions of [ours, theirs]) versions.set(id, latest)
        }
        return done(true)
      }
    })
  )
  return { result, ...cost }
}

/** Refs in 64 slots, so that these are as full as those of a large archive. */
function crowded(from: number, to: number): Versions {
  const idOf = (i: number) => ((i % 64) * 1_021).toString(16).padStart(4, '0') + hashOf(`${i}`).slice(4)
  return new Map(Array.from({ length: to - from }, (_, i) => [idOf(from + i), 1]))
}

const comparisons = suite('the comparison of archives')

comparisons('equal archives cost one small request, and no read', () => {
  const { result, requests, bytes, read } = compare(crowded(0, 5_000), crowded(0, 5_000))
  assert.equal([result, requests, read], ['equal', 1, 0])
  assert.ok(bytes < 150, `${bytes} bytes`)
})

comparisons('one comparison exchanges exactly the refs that are missing or differ on either side', () => {
  for (let seed = 1; seed <= 12; seed++) {
    const random = seeded(seed)
    const all = [...crowded(0, Math.floor(3_000 * random() ** 2)).keys()]
    const share = random() ** 3
    const draw = (): Versions =>
      new Map(all.flatMap((id) => (random() < share ? [] : [[id, random() < share ? 2 : 1] as const])))
    const [ours, theirs] = [draw(), draw()]
    const differing = all.filter((id) => ours.get(id) !== theirs.get(id)).length
    const { result, exchanged } = compare(ours, theirs, seed)
    assert.equal([result, exchanged], [differing === 0 ? 'equal' : 'repaired', differing], `seed ${seed}`)
    assert.ok(all.every((id) => ours.get(id) === theirs.get(id)))
  }
})

comparisons('an empty archive is filled, whichever side begins', () => {
  const [first, second] = [new Map(), new Map()]
  compare(first, crowded(0, 2_000))
  compare(crowded(0, 2_000), second)
  assert.equal([first.size, second.size], [2_000, 2_000])
})

comparisons('the traffic for 50 missed refs hardly grows with an archive of twenty times the size', () => {
  const [small = 0, large = 0] = [500, 10_000].map(
    (count) => compare(crowded(50, count), crowded(0, count)).bytes
  )
  assert.ok(large < 1.5 * small, `${small} and ${large} bytes`)
})

comparisons('a peer whose sums always differ cannot keep the comparison going', () => {
  let requests = 0
  const result = run(
    compareArchives({
      shared: archiveOf(new Map()),
      random: seeded(1),
      query(ranges) {
        requests++
        return done(ranges.map(() => ({ type: 'sums' as const, sums: Array<number>(16).fill(1) })))
      },
      exchange: () => done(false)
    })
  )
  assert.equal([result, requests], ['unchanged', 128])
})

comparisons.run()
