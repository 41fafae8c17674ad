/** The blocks of a name that are missing or lack its claim, according to this node and their holders. */
import {
  type BlockFinding,
  type BlockKey,
  checkBlock,
  mergeClaims,
  type Reach,
  type Register,
  reachableHolders,
  slotOf
} from '@cairn/core'
import type { BlockScanDeps, ScannedBlock } from '../blocks/block-scan.ts'
import { checkedClaims, type KnownClaimsDeps } from '../blocks/known-claims.ts'
import { PROOFS_MAX } from '../channels/frame.ts'
import type { CheckedName } from './checked-names.ts'

export type FindingsDeps = BlockScanDeps & KnownClaimsDeps
export type Finding = BlockFinding & ScannedBlock

/** Asks the holders for the claims on these blocks, until one shows that a block is in order. */
export async function findingsAmong(
  shell: FindingsDeps,
  name: CheckedName,
  reachOf: (key: BlockKey) => Reach,
  blocks: readonly ScannedBlock[]
): Promise<Finding[]> {
  const claims = new Map<BlockKey, readonly Register[]>()
  const add = (key: BlockKey, more: readonly Register[]) =>
    claims.set(key, mergeClaims(claims.get(key) ?? [], more))
  /** Blocks whose claims are known only in part. */
  const uncertain = new Set<BlockKey>()
  const judge = (some: readonly ScannedBlock[]): Finding[] =>
    some.flatMap(({ cid, key, held }) => {
      const finding = checkBlock(name, { held, claims: claims.get(key) ?? [], reach: reachOf(key) })
      return finding === undefined || (held && uncertain.has(key)) ? [] : { ...finding, cid, key, held }
    })
  const heads = await shell.store.knownHeads(blocks.map(({ key }) => key))
  for (const [i, { key }] of blocks.entries()) add(key, heads[i]?.claims ?? [])
  let findings = judge(blocks)
  const { replicas } = name.record
  for (let rank = 0; rank < replicas; rank++) {
    const holderOf = (key: BlockKey) => reachableHolders(shell.core.holders, slotOf(key), replicas)[rank]
    const suspects = findings.map(({ key }) => key)
    for (const [holder, keys] of Map.groupBy(suspects, holderOf)) {
      if (holder === undefined || holder === shell.id) continue
      await shell.transport.fetchBlocks(holder, keys, {
        claimsOnly: true,
        onBlock(fetched) {
          add(fetched.key, checkedClaims(shell, fetched, holder))
          if (fetched.proofs.length >= PROOFS_MAX) uncertain.add(fetched.key)
        }
      })
    }
    findings = judge(findings)
  }
  return findings
}
