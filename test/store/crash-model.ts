/**
 * Model of a store after a crash, built from the workload's output. Acknowledged blocks are present, deleted
 * blocks are absent, and writes in progress are complete or absent.
 */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { type BlockKey, SLOTS, slotOf, sumsOf } from '@cairn/core'
import type { DiskStore } from '@cairn/store'
import { sampleBlock } from '@cairn/store/contract'

interface Expected {
  size: number
  put: boolean
  sequence: number
  deleting: boolean
  deleted: boolean
}

/** Parses the output of `crash-workload.ts`, ignoring a truncated last line. */
export function expectations(output: string): Map<number, Expected> {
  const blocks = new Map<number, Expected>()
  const lines = output.split('\n').slice(0, -1)
  for (const line of lines) {
    const [what, block, value] = line.split(' ')
    const fresh = { size: Number(value), put: false, sequence: 1, deleting: false, deleted: false }
    const known = blocks.get(Number(block)) ?? fresh
    if (what === 'put?') blocks.set(Number(block), fresh)
    else if (what === 'put') known.put = true
    else if (what === 'claim') known.sequence = Number(value)
    else if (what === 'delete?') known.deleting = true
    else if (what === 'delete') known.deleted = true
  }
  return blocks
}

/** Number of sample blocks that are cached, since the same ones are checked at every crash point. */
const SAMPLES_MAX = 300
const samples = new Map<string, ReturnType<typeof sampleBlock>>()

function sample(block: number, size: number): ReturnType<typeof sampleBlock> {
  const name = `${block} ${size}`
  const made = samples.get(name) ?? sampleBlock(block, size)
  if (samples.size === SAMPLES_MAX) samples.clear()
  samples.set(name, made)
  return made
}

/** Checks the store against the model, and returns the keys that it holds. */
export async function check(store: DiskStore, blocks: ReadonlyMap<number, Expected>): Promise<BlockKey[]> {
  const present: BlockKey[] = []
  for (const [block, { size, put, sequence, deleting, deleted }] of blocks) {
    const { key, bytes } = sample(block, size)
    const stat = await store.stat(key)
    const got = await store.get(key)
    if (deleted) assert.equal(stat, undefined, `block ${block} was deleted`)
    else if (put && !deleting) assert.ok(stat, `block ${block} was acknowledged`)
    assert.equal(got === undefined, stat === undefined, `block ${block} is whole or absent`)
    if (stat === undefined) continue
    assert.deepEqual(got, bytes)
    assert.equal(stat.size, size)
    assert.ok((stat.claims[0]?.sequence ?? 0) >= sequence, `the claim on ${block} was acknowledged`)
    present.push(key)
  }
  return present
}

/** Checks a freshly opened store's incremental sums against a recomputation from its blocks. */
export async function checkSums(store: DiskStore, present: readonly BlockKey[]): Promise<void> {
  const lists = await store.lists(present.map(slotOf), Number.POSITIVE_INFINITY)
  const expected = [...lists].map(([slot, heads]) => {
    const bytes = heads.reduce((sum, { size }) => sum + size, 0)
    const sums = sumsOf(heads, '', (input) => hash('sha256', input, 'buffer'))
    return { slot, replicas: 3, blocks: heads.length, bytes, ...sums }
  })
  expected.sort((a, b) => a.slot - b.slot)
  // The workload names no secret. Another one would make the store compute the sums anew.
  assert.deepEqual(await store.changes(SLOTS, { scheme: 'sum', secret: '' }), expected)
}
