/** Proposals that fail after their blocks were claimed, and the replication factors that they leave. */
import { dagBlocks, isInlined, keyOf } from '@cairn/blocks'
import {
  type HeldClaim,
  isMirrorClaim,
  isUnclaimed,
  mergeClaims,
  type RefRecord,
  replicasOf
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { CairnNode } from '../../src/api/node.ts'
import { interceptEvents, shellOf } from './nodes.ts'

/** Fails the node's matching proposals before any voter sees them, until the result is called. */
export function failProposals(node: CairnNode, matches: (record: RefRecord) => boolean): () => void {
  return interceptEvents(node, (event) => {
    if (event.type !== 'ref-propose' || !matches(event.record)) return false
    const outcome = { type: 'failed', reason: 'the test fails this proposal' } as const
    shellOf(node).refs.perform({ type: 'ref-updated', request: event.request, outcome })
    return true
  })
}

/** The distinct factors of a tree's blocks, by the latest claims on any node, sorted. 0 is unclaimed. */
export async function claimedFactors(
  nodes: readonly CairnNode[],
  root: CID,
  counts = (claim: HeldClaim) => !isMirrorClaim(claim)
): Promise<number[]> {
  const factors = new Set<number>()
  const get = (cid: CID) => (nodes[0] as CairnNode).get(cid)
  for await (const { cid } of dagBlocks(root, get, { unread: true })) {
    if (isInlined(cid)) continue
    const known = await Promise.all(nodes.map((node) => shellOf(node).store.known(keyOf(cid))))
    const claims = mergeClaims(
      [],
      known.flatMap((one) => one?.claims.filter(counts) ?? [])
    )
    factors.add(claims.length === 0 || isUnclaimed(claims) ? 0 : replicasOf(claims))
  }
  return [...factors].sort((a, b) => a - b)
}
