/**
 * One seed of the disk store's campaign. Concurrent calls store, claim and delete blocks while segments are
 * compacted. Each round ends with a clean stop or a crash, and the next may rebuild the index. Every block
 * must then be as `block-model.ts` says; a call that a crash interrupted may or may not have happened.
 */
import { hash } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { CairnError, type HeldClaim, pick, seeded } from '@cairn/core'
import * as assert from 'uvu/assert'
import type { DiskStore } from '../../src/disk.ts'
import { MIRRORS, type Sample, sampleBlock } from '../conformance/samples.ts'
import { inScratch, withStore } from '../scratch.ts'
import { ABSENT, type BlockState, type Call, deleteBlock, drawCall, storeBlock } from './block-model.ts'
import { atDiskWrites, copyAtOnce, type DiskWrite } from './crash-copy.ts'

const ROUNDS = 6
const BATCHES_PER_ROUND = 30
const CALLS_PER_BATCH_MAX = 8
const BLOCKS = 64
/** Half of all calls go to these, so that their deletions and new copies meet in one segment. */
const HOT_BLOCKS = 6
/**
 * Blocks of 512 KiB that no call changes, by seed. With none, the oldest segment goes too. Nine fill a
 * segment, for which the deletion markers must stay. The most leave so little space that puts are refused.
 */
const COLD_BLOCKS = [0, 9, 9, 41]
const COLD = Array.from({ length: Math.max(...COLD_BLOCKS) }, (_, i) => sampleBlock(BLOCKS + i, 512 * 1024))
/** A round has about this many crash points of each kind. A crash at a later one comes at its end. */
const CRASH_POINTS: Record<DiskWrite, number> = { append: 120, apply: 120, create: 8, remove: 8 }

interface Tracked {
  block: Sample
  /** The acknowledged state, followed by the results of the calls in progress. */
  states: BlockState[]
  /** For the report of a failure. */
  calls: string[]
}

interface Run {
  random: () => number
  all: Tracked[]
  sequence: number
  counts: Counts
}

/** What a run has exercised. */
export interface Counts {
  compactedSegments: number
  interruptedCalls: number
}

export async function playSeed(seed: number): Promise<Counts> {
  const random = seeded(seed)
  const sizeOf = () => 8 * (1 + pick(random, random() < 0.2 ? 50_000 : 500))
  const blocks = [
    ...Array.from({ length: BLOCKS }, (_, i) => sampleBlock(i, sizeOf())),
    ...COLD.slice(0, COLD_BLOCKS[seed % COLD_BLOCKS.length])
  ]
  const all = blocks.map((block): Tracked => ({ block, states: [ABSENT], calls: [] }))
  const counts = { compactedSegments: 0, interruptedCalls: 0 }
  const run: Run = { random, all, sequence: 0, counts }
  await inScratch(async (folder) => {
    let directory = join(folder, 'first')
    await withChecks(run, directory, async (store) => {
      for (const one of all.toReversed()) await perform(store, one, [storeBlock(drawOf(run, one))])
    })
    for (let round = 1; round <= ROUNDS; round++) {
      const copy = random() < 0.6 ? join(folder, `crash-${round}`) : undefined
      await playRound(run, directory, copy)
      if (copy === undefined) continue
      await rm(directory, { recursive: true })
      directory = copy
    }
    await withChecks(run, directory, async () => {})
    await withChecks(run, directory, async () => {}, true)
  })
  return counts
}

/** Opens the store, and compares it with the model before and after `work`. */
async function withChecks(
  run: Run,
  directory: string,
  work: (store: DiskStore) => Promise<void>,
  rebuild = run.random() < 0.3
): Promise<void> {
  const problems: string[] = []
  const isCompressing = run.sequence > 0 && run.random() < 0.2
  const options = {
    directory,
    rebuild,
    isCompressing: () => isCompressing,
    onLost: (key: string) => problems.push(`lost ${key}`),
    onError: (error: CairnError) => error.code === 'FULL' || problems.push(`${error.stack}`)
  }
  await withStore(options, async (store) => {
    await compare(run, store, rebuild ? 'after a rebuild' : 'after a start')
    await work(store)
    await compare(run, store, 'before a stop')
  })
  assert.equal(problems, [])
}

/** @param copy if given, the round crashes, and the model continues with what this directory then has */
async function playRound(run: Run, directory: string, copy: string | undefined): Promise<void> {
  const { random, all, counts } = run
  const writes = Object.keys(CRASH_POINTS) as DiskWrite[]
  const crashAt = writes[pick(random, writes.length)] as DiskWrite
  let pointsLeft = pick(random, CRASH_POINTS[crashAt])
  let atCrash: Tracked[] | undefined
  const crash = (): void => {
    if (copy === undefined || atCrash !== undefined) return
    copyAtOnce(directory, copy)
    atCrash = all.map((one) => ({ ...one, states: [...one.states], calls: [...one.calls, 'CRASH'] }))
    counts.interruptedCalls += all.filter(({ states }) => states.length > 1).length
  }
  const onPoint = (write: DiskWrite): void => {
    if (write === 'remove') counts.compactedSegments += 1 / 2 // each has two points
    if (write === crashAt && pointsLeft-- === 0) crash()
  }
  await withChecks(run, directory, (store) =>
    atDiskWrites(onPoint, async () => {
      const compactions: Promise<unknown>[] = []
      for (let i = 0; i < BATCHES_PER_ROUND && atCrash === undefined; i++) {
        if (random() < 0.1) compactions.push(isDone(random() < 0.7 ? store.purge() : store.compactNow()))
        await playBatch(run, store)
      }
      await Promise.all(compactions)
      crash()
    })
  )
  run.all = atCrash ?? all
}

async function playBatch(run: Run, store: DiskStore): Promise<void> {
  const { random, all } = run
  const draws = Array.from({ length: 1 + pick(random, CALLS_PER_BATCH_MAX) }, () =>
    pick(random, random() < 0.5 ? HOT_BLOCKS : BLOCKS)
  )
  await Promise.all(
    [...new Set(draws)].map((index) => {
      const one = all[index] as Tracked
      // A store keeps the order of calls, so a block can be stored again before its deletion is written.
      const deletion = random() < 0.05 ? deleteBlock(drawOf(run, one)) : undefined
      if (deletion === undefined) return perform(store, one, [drawCall(drawOf(run, one))])
      return perform(store, one, [deletion, storeBlock({ ...drawOf(run, one), state: deletion.after })])
    })
  )
}

function drawOf(run: Run, { block, states }: Tracked) {
  run.sequence += 2 // the sequence in between is that of an outdated claim
  return { random: run.random, block, state: states[0] as BlockState, sequence: run.sequence }
}

/** Starts all calls at once. A call that a full store refuses must change nothing. */
async function perform(store: DiskStore, one: Tracked, calls: readonly Call[]): Promise<void> {
  one.states.push(...calls.map(({ after }) => after))
  one.calls.push(...calls.map(({ name }) => name))
  for (const result of calls.map((call) => isDone(call.run(store)))) {
    const isRefused = !(await result)
    one.states.splice(isRefused ? 1 : 0, 1)
    if (isRefused) one.calls.push('FULL')
  }
}

async function isDone(call: Promise<unknown>): Promise<boolean> {
  try {
    await call
    return true
  } catch (cause) {
    if (CairnError.is(cause, 'FULL')) return false
    throw cause
  }
}

/** Each block must be in one of its possible states, which the model then takes as the only one. */
async function compare({ all }: Run, store: DiskStore, when: string): Promise<void> {
  const keys = all.map(({ block }) => block.key)
  const contents = await store.getMany(keys, true) // unverified, because the bytes are compared
  const known = await store.knownMany(keys)
  const mirrored = await store.mirroredSizes(keys, MIRRORS.claimant)
  for (const [i, one] of all.entries()) {
    const { held = false, claims = [] } = known[i] ?? {}
    const found = comparable({ held, claims, mirrored: mirrored[i] !== undefined })
    const state = one.states.find((state) => isDeepStrictEqual(comparable(state), found))
    const label = `block ${i} ${when}, following ${one.calls.join(', ')}`
    assert.equal(found, comparable(state ?? (one.states[0] as BlockState)), label)
    const bytes = contents[i]
    assert.is(bytes && Buffer.compare(bytes, one.block.bytes), held ? 0 : undefined, `the bytes of ${label}`)
    one.states = [state as BlockState]
  }
  assert.is(store.usage().blocks, known.filter((one) => one?.held).length, `the count of blocks ${when}`)
}

function comparable(state: BlockState) {
  const textOf = ({ claimant, sequence, live, replicas, proof }: HeldClaim): string =>
    `${claimant} ${sequence} ${live} ${replicas} ${hash('sha1', proof)}`
  return { ...state, claims: state.claims.map(textOf) }
}
