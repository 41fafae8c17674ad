/** Workload for `ref-claims.ts`: writers that race to change a name's replication factor. */
import { claimsToAdjust, pick, type RefRecord, retainedTrees } from '@cairn/core'
import { setRef } from '../cluster/refs.ts'
import { OF_WRITERS, type RefChaos } from './ref-chaos.ts'
import { claimAll, claimerAt, latest, type RefLedger, treeOf } from './ref-claims.ts'

const claimOn = ({ blocks }: RefLedger, block: string, { id }: RefRecord) =>
  blocks.get(block)?.get(`ref ${id}`)

/** Makes each update set a random factor, and adjust the claims once it is acknowledged. */
export function writeReplicas(chaos: RefChaos, ledger: RefLedger): void {
  chaos.write = ({ cluster, random, ops, acknowledged }, node, op) => {
    const root = pick(random, 2) === 0 ? 'same' : Uint8Array.of(1, 0x55, ops.length & 255, ops.length >> 8)
    setRef(cluster, node, { ...OF_WRITERS, root, replicas: 1 + pick(random, 3), settle: true }, (result) => {
      op.endMs = cluster.nowMs
      op.result = result.type
      if (result.type !== 'acknowledged') return
      const { record } = result
      acknowledged.add(record.hash)
      const onRoots = retainedTrees(record, claimerAt(node)).flatMap(
        (tree) => claimOn(ledger, treeOf(tree)[0] as string, record) ?? []
      )
      const holding = claimsToAdjust(claimerAt(node), record, onRoots)
      if (holding === undefined) return
      ledger.logged[node] = [...(ledger.logged[node] ?? []), ...holding.logged]
      claimAll(chaos, ledger, node, [holding], () => undefined)
    })
  }
}

/** The blocks that are claimed with a lower factor than that of the latest acknowledged record. */
export function underClaimed(chaos: RefChaos, ledger: RefLedger): string[] {
  const best = latest(chaos)
  if (best === undefined) return []
  return retainedTrees(best, claimerAt(0))
    .flatMap(treeOf)
    .flatMap((block) => {
      const claim = claimOn(ledger, block, best)
      if (claim?.live === true && claim.replicas >= best.replicas) return []
      return `${block} of record ${best.sequence} with ${best.replicas} replicas: ${JSON.stringify(claim)}`
    })
}
