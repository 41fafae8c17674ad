/**
 * Search of all disks for the nodes of a bucket's tree, by the claims of its name. It finds those that no
 * walk reaches because an ancestor is lost.
 */
import { cidOfKey, isBucketNode } from '@cairn/blocks'
import { type BlockKey, blockKeyCodec, decode, encode, list, SLOTS, struct, text, varint } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Shell } from '../shell/shell.ts'
import { otherNodes } from './lost-blocks.ts'

type ClaimedNodesDeps = Pick<Shell, 'id' | 'core' | 'store' | 'transport' | 'rpcHandlers'>

const SUBJECT = 'claimed-nodes'
/** Keys in one answer, which must fit an RPC message. */
const KEYS_MAX = 16_384
/** An answer is sent after this much work, ms, well before its request times out. */
const WORK_MS = 2_000
/** Blocks listed per slot: all of a store with 250 million blocks. */
const LISTED_MAX = 4_096
/** Slots that are listed at a time. */
const SLOTS_AT_ONCE = 16
/** No tree node is larger: 64 KiB of entries, their links, and one more entry. */
const NODE_BYTES_MAX = 256 * 1024

const request = struct({ claimant: text(128), slot: varint })
const response = struct({ keys: list(blockKeyCodec, KEYS_MAX), next: varint })

export function serveClaimedNodes(shell: ClaimedNodesDeps): void {
  if (shell.core.refs.roster === undefined) return // strangers must not start a scan of the disk
  shell.rpcHandlers.set(SUBJECT, async (_from, content) =>
    encode(response, await search(shell, decode(request, content)))
  )
}

async function search({ store }: ClaimedNodesDeps, { claimant, slot }: { claimant: string; slot: number }) {
  const keys: BlockKey[] = []
  const untilMs = performance.now() + WORK_MS
  let next = slot
  do {
    const slots = Array.from({ length: Math.min(SLOTS_AT_ONCE, SLOTS - next) }, (_, i) => next + i)
    for (const { key, size, claims } of [...(await store.lists(slots, LISTED_MAX)).values()].flat()) {
      if (size > NODE_BYTES_MAX || !claims.some((claim) => claim.live && claim.claimant === claimant))
        continue
      const bytes = await store.get(key)
      if (bytes !== undefined && isBucketNode(bytes)) keys.push(key)
    }
    next += SLOTS_AT_ONCE
  } while (next < SLOTS && keys.length < KEYS_MAX / 2 && performance.now() < untilMs)
  return { keys: keys.slice(0, KEYS_MAX), next }
}

/** A node that is starting reports none. @throws the error of a node that does not answer */
export async function claimedNodes(shell: ClaimedNodesDeps, claimant: string): Promise<CID[]> {
  const found = new Set<BlockKey>()
  const ask = async (peer: typeof shell.id, slot: number) => {
    if (peer === shell.id) return await search(shell, { claimant, slot })
    const answer = await shell.transport.ask(peer, SUBJECT, encode(request, { claimant, slot }))
    return answer === undefined ? { keys: [], next: SLOTS } : decode(response, answer)
  }
  for (const peer of [shell.id, ...otherNodes(shell).online]) {
    for (let slot = 0; slot < SLOTS;) {
      const { keys, next } = await ask(peer, slot)
      for (const key of keys) found.add(key)
      slot = Math.max(next, slot + 1)
    }
  }
  return [...found].map((key) => cidOfKey(key, 'dag-pb'))
}
