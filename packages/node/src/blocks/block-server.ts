/**
 * Server side of block transfers. Pushed blocks and their claims are verified and made durable before one
 * receipt is signed for the whole frame.
 */
import {
  type BlockKey,
  CairnError,
  counted,
  createLru,
  type HeldClaim,
  isWatched,
  type PeerId
} from '@cairn/core'
import type { Entry } from '@cairn/store'
import { batched } from '../base/batcher.ts'
import { asCairnError } from '../base/errors.ts'
import { type OutEntry, PROOFS_MAX } from '../channels/frame.ts'
import type { Answer, BulkServer } from '../net/bulk-server.ts'
import type { Quotas } from '../shell/people.ts'
import type { Reads } from '../shell/reads.ts'
import type { Runtime } from '../shell/runtime.ts'
import { peerClaimReader } from './claim-versions.ts'
import { fetchForwarded } from './forwarded.ts'
import { receiptFor, receiptItem } from './receipts.ts'
import { DAMAGED, refusalToServe } from './serving-policy.ts'
import { storeWrittenEntries } from './storing.ts'

interface BlockServerComponents extends Runtime {
  readonly quotas: Quotas | undefined
  readonly reads: Reads
}

/** Blocks that are read at a time. The callers limit their bytes. */
const READ_MAX = 256

export function bulkServer(shell: BlockServerComponents): BulkServer {
  let rotation = 0
  /** The next window of claims for each peer and block, so that consecutive requests cover all claims. */
  const claimWindows = createLru<string, number>({ max: 1_024 })
  const read = batched((keys: readonly BlockKey[]) => shell.during(shell.store.read(keys)), {
    max: READ_MAX,
    schedule: queueMicrotask
  })
  const known = batched((keys: readonly BlockKey[]) => shell.during(shell.store.knownMany(keys)), {
    max: READ_MAX,
    schedule: queueMicrotask
  })
  return {
    receive(from, entries, signs) {
      shell.recordForeground()
      return shell.during(receive(shell, { from, pushed: entries, signs }))
    },
    fetchForwarded: (entries, from, signal) => fetchForwarded(shell, entries, from, signal),
    async sizes(from, keys) {
      // The peer claimed to hold this block. Core decides whether the request is a fault.
      const { faults } = shell.core.auditing
      for (const key of keys)
        if (isWatched(faults, from, key)) shell.dispatch({ type: 'requested', from, key })
      return (await shell.during(shell.store.heads(keys))).map((head) => head?.size)
    },
    async read(from, key, forRepair) {
      const reason = refusalToServe(shell, { from, key, forRepair })
      if (reason !== undefined) return { reason }
      if (!forRepair) shell.recordForeground()
      const block = await read(key)
      if (block !== undefined) {
        const { bytes, uncompressedSize } = block
        shell.egress.sent(bytes.length, Date.now())
        return {
          bytes,
          uncompressedSize,
          proofs: proofWindow(block.claims, rotation++)
        }
      }
      return shell.damage.isDamaged(key) ? { reason: DAMAGED } : undefined
    },
    async claims(from, key) {
      const claims = (await known(key))?.claims ?? []
      if (claims.length <= PROOFS_MAX) return proofWindow(claims, 0)
      const next = claimWindows.get(`${from} ${key}`) ?? rotation++
      claimWindows.set(`${from} ${key}`, next + 1)
      return proofWindow(claims, next)
    }
  }
}

/** If a block has more claims than fit, consecutive calls return different windows of them. */
function proofWindow(claims: readonly HeldClaim[], rotation: number): Uint8Array[] {
  const windows = Math.max(1, Math.ceil(claims.length / PROOFS_MAX))
  // The last window overlaps the one before: the receiver takes a short window for the complete list.
  const first = Math.max(0, Math.min((rotation % windows) * PROOFS_MAX, claims.length - PROOFS_MAX))
  return claims.slice(first, first + PROOFS_MAX).map(({ proof }) => proof)
}

async function receive(
  shell: BlockServerComponents,
  { from, pushed, signs }: { from: PeerId; pushed: readonly OutEntry[]; signs: boolean }
): Promise<Answer> {
  if (new Set(pushed.map(({ key }) => key)).size !== pushed.length) {
    throw new CairnError('BAD_MESSAGE', 'duplicate block in a frame') // one receipt would name both claims
  }
  if (shell.core.placementRecord.state !== 'alive') {
    const reason = 'this node is leaving' // so that the sender tries another node at once
    return { items: pushed.map(({ key }) => ({ key, outcome: 'refused', reason })) }
  }
  const claimed: Entry[] = []
  const readClaim = peerClaimReader(shell)
  const refused = new Map<BlockKey, string>()
  for (const { key, bytes, uncompressedSize, proofs, verified } of pushed) {
    try {
      const claims = proofs.map((proof) => readClaim(key, proof))
      if (claims.length === 0) throw new Error('a block without a claim')
      claimed.push(
        bytes === undefined
          ? { key, claims }
          : { key, bytes, uncompressedSize, claims, verified, isFinal: true }
      )
    } catch (error) {
      refused.set(key, asCairnError(error).message)
    }
  }
  if (refused.size > 0)
    shell.log('warn', `${shell.nameOf(from)} sent ${counted(refused.size, 'block')} without a valid claim`)
  const admission = shell.quotas && (await shell.quotas.admit(claimed))
  for (const [key, why] of admission?.refused ?? []) refused.set(key, why)
  const entries = claimed.filter(({ key }) => !refused.has(key))
  const stored =
    entries.length === 0
      ? { items: [] }
      : await storeWrittenEntries(shell, entries).finally(admission?.release)
  shell.changed()
  let next = 0
  const items = pushed.map(({ key }) => {
    const reason = refused.get(key)
    return reason === undefined
      ? (stored.items[next++] as Answer['items'][number])
      : { key, outcome: 'refused' as const, reason }
  })
  const held = entries.filter((_, i) => stored.items[i]?.outcome === 'held')
  if (!signs || held.length === 0) return { items }
  const named = held.map((entry) => receiptItem(shell, entry))
  return { items, receipt: receiptFor(shell, named) }
}
