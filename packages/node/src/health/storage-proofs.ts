/**
 * Proof of storage on demand. Every holder of every block in a DAG is challenged with a random range and a
 * nonce, and its signed answer is checked against the verified block.
 */
import { randomBytes } from 'node:crypto'
import { keyOf } from '@cairn/blocks'
import {
  actingHolders,
  type BlockKey,
  type ChallengedRange,
  members,
  NONCE_BYTES,
  type PeerId,
  POSSESSION_KEYS_MAX,
  type Proven,
  proveRange,
  rangeOf,
  slotOf
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { ProofCount, ProofOptions, ProofResult } from '../api/node.ts'
import { randomFraction } from '../blocks/audits.ts'
import { reachableBlocks } from '../blocks/dag.ts'
import { askCore, type CoreRequestDeps } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

type StorageProofsDeps = CoreRequestDeps &
  Pick<Shell, 'id' | 'crypto' | 'core' | 'store' | 'reads' | 'nameOf'>

interface Batch {
  nonce: Uint8Array
  keys: BlockKey[]
  /** The answers that each holder must give. */
  challenges: Map<PeerId, ChallengedRange[]>
}

interface Tally extends Pick<ProofResult, 'byProofs' | 'blocks' | 'bytes' | 'unread'> {
  holders: Map<PeerId, ProofCount>
}

/** Challenges every holder of the DAG's blocks, this node included. @throws the signal's reason */
export async function proofOf(
  shell: StorageProofsDeps,
  root: CID,
  { wanted, onProgress, signal }: ProofOptions & { wanted: number }
): Promise<ProofResult> {
  const tally: Tally = {
    byProofs: Array(wanted + 1).fill(0),
    holders: new Map(),
    blocks: 0,
    bytes: 0,
    unread: 0
  }
  let batch = newBatch()
  const settle = async (): Promise<void> => {
    const done = batch
    batch = newBatch()
    await challenge(shell, done, tally)
    onProgress?.({ blocks: tally.blocks, bytes: tally.bytes })
  }
  for await (const { cid, bytes } of reachableBlocks(shell, root, signal)) {
    signal?.throwIfAborted()
    tally.blocks++
    if (bytes === undefined) {
      tally.unread++
      tally.byProofs[0] = (tally.byProofs[0] ?? 0) + 1
      continue
    }
    tally.bytes += bytes.length
    addBlock(shell, batch, { key: keyOf(cid), bytes, wanted })
    if (batch.keys.length === POSSESSION_KEYS_MAX) await settle()
  }
  if (batch.keys.length > 0) await settle()
  return resultOf(shell, root, wanted, tally)
}

function newBatch(): Batch {
  return { nonce: randomBytes(NONCE_BYTES), keys: [], challenges: new Map() }
}

function addBlock(
  shell: StorageProofsDeps,
  { nonce, keys, challenges }: Batch,
  { key, bytes, wanted }: { key: BlockKey; bytes: Uint8Array; wanted: number }
): void {
  keys.push(key)
  const range = rangeOf(key, bytes.length, randomFraction())
  for (const holder of actingHolders(shell.core.holders, slotOf(key), wanted)) {
    const digest = proveRange({ nonce, holder, ...range }, bytes, shell.crypto.sha256)
    const items = challenges.getOrInsert(holder, [])
    if (digest !== undefined) items.push({ ...range, digest })
  }
}

async function challenge(
  shell: StorageProofsDeps,
  { nonce, keys, challenges }: Batch,
  tally: Tally
): Promise<void> {
  const proofs = new Map<BlockKey, number>(keys.map((key) => [key, 0]))
  const answers = await Promise.all(
    [...challenges].map(async ([to, items]) => ({
      to,
      items,
      expected: await answersOf(shell, { to, nonce, items })
    }))
  )
  for (const { to, items, expected } of answers) {
    const count = tally.holders.getOrInsert(to, { asked: 0, proven: 0, absent: 0, wrong: 0, silent: 0 })
    items.forEach(({ key }, i) => {
      const answer = expected[i] ?? 'silent'
      count.asked++
      count[answer]++
      if (answer === 'proven') proofs.set(key, (proofs.get(key) ?? 0) + 1)
    })
  }
  for (const times of proofs.values()) {
    const at = Math.min(times, tally.byProofs.length - 1)
    tally.byProofs[at] = (tally.byProofs[at] ?? 0) + 1
  }
}

async function answersOf(
  shell: StorageProofsDeps,
  { to, nonce, items }: { to: PeerId; nonce: Uint8Array; items: readonly ChallengedRange[] }
): Promise<Proven[]> {
  if (to === shell.id) return ownAnswers(shell, items)
  return (await askCore(shell, 'challenge', { to, nonce, items })).answers
}

/** Reads our own copies again. The store verifies them. */
async function ownAnswers(shell: StorageProofsDeps, items: readonly ChallengedRange[]): Promise<Proven[]> {
  const answers: Proven[] = []
  for (const { key } of items) answers.push((await shell.store.get(key)) === undefined ? 'absent' : 'proven')
  return answers
}

function resultOf(shell: StorageProofsDeps, root: CID, wanted: number, tally: Tally): ProofResult {
  const states = new Map(members(shell.core.membership).map(({ id, state }) => [id, state]))
  const holders = [...tally.holders].map(([peer, count]) => {
    return { peer, name: shell.nameOf(peer), state: states.get(peer) ?? 'dead', ...count }
  })
  const { blocks, bytes, unread, byProofs } = tally
  return { root, wanted, blocks, bytes, unread, byProofs, holders }
}
