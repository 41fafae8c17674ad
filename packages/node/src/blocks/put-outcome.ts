/** Result of a put for its caller: receipt counts, or an error that explains why there are too few. */
import { cidOfKey } from '@cairn/blocks'
import {
  type BlockKey,
  CairnError,
  counted,
  EXCLUDED_PREFIX,
  FULL_PREFIX,
  isQuotaRefusal,
  type PeerId,
  type SettledBlock
} from '@cairn/core'
import type { Compressed } from '@cairn/store'
import type { CID } from 'multiformats/cid'
import type { Outcome } from '../api/node.ts'
import { ownExclusion, withExclusion } from '../shell/exclusion.ts'
import { isCutOff } from '../shell/node-list.ts'
import { namesOf, newcomersOf } from '../shell/peer-names.ts'
import type { Shell } from '../shell/shell.ts'
import { shortageError } from './min-copies.ts'

export type PutOutcomeDeps = Pick<Shell, 'id' | 'core' | 'store' | 'nameOf' | 'privateNetwork' | 'minCopies'>

/** Limit on the under-replicated blocks that an outcome lists. */
const SHORT_NAMED_MAX = 100
const HOUR_MS = 3_600_000
const PEER_ID = /\b12D3[1-9A-HJ-NP-Za-km-z]{48}\b/g

export function outcomeOf(
  shell: PutOutcomeDeps,
  settled: readonly SettledBlock[],
  put: {
    entries: ReadonlyMap<BlockKey, { cid?: CID; compressed?: Compressed }>
    replicas: number
    minimum: number
    bytes: number
  }
): Outcome {
  const cidOf = (key: BlockKey) => put.entries.get(key)?.cid ?? cidOfKey(key, 'raw')
  const byHolder = new Map<PeerId, number>()
  for (const { receipts } of settled) {
    for (const peer of receipts) byHolder.set(peer, (byHolder.get(peer) ?? 0) + 1)
  }
  const absent = settled.filter((block) => block.absent && block.receipts.length < block.wanted)
  const rest = settled.filter((block) => !absent.includes(block))
  const failed = rest.filter(({ receipts, needed }) => receipts.length < needed)
  if (failed.length > 0) {
    const shortage = put.minimum > 1 ? shortageError(shell, put.replicas) : undefined
    throw withExclusion(shell, shortage ?? tooFewReplicas(shell, failed, cidOf))
  }
  const short = rest.filter(({ receipts, wanted }) => receipts.length < wanted)
  const exclusion = short.length === 0 ? undefined : ownExclusion(shell)
  const excluded = exclusion && `${EXCLUDED_PREFIX}${exclusion.message}; ${exclusion.shellHint}`
  let savedBytes = 0
  for (const { compressed } of put.entries.values())
    if (compressed !== undefined) savedBytes += compressed.uncompressedSize - compressed.bytes.length
  return {
    blocks: settled.length,
    bytes: put.bytes,
    ...(savedBytes > 0 && { savedBytes }),
    replicas: rest.reduce((fewest, { receipts }) => Math.min(fewest, receipts.length), put.replicas),
    wanted: put.replicas,
    needed: Math.max(1, ...rest.map(({ needed }) => needed)),
    holders: [...byHolder].map(([peer, blocks]) => ({ peer, name: shell.nameOf(peer), blocks })),
    short: short.slice(0, SHORT_NAMED_MAX).map(({ key, receipts, reason }) => {
      return { cid: cidOf(key), replicas: receipts.length, reason: excluded ?? withNodeNames(shell, reason) }
    }),
    absent: absent.map(({ key }) => cidOf(key))
  }
}

/**
 * A node stores no tombstone for a block that it lacks. A node that is cut off takes itself for the holder of
 * every block, so its tombstones would be lost while the real holders keep the claims.
 * @throws CairnError TOO_FEW_REPLICAS, so that the caller repeats them later
 */
export function checkTombstonesStored(
  shell: Pick<Shell, 'core' | 'home' | 'network'>,
  settled: readonly SettledBlock[]
): void {
  const missed = settled.filter(({ absent, receipts }) => absent && receipts.length === 0)
  if (missed.length === 0 || !isCutOff(shell)) return
  throw new CairnError(
    'TOO_FEW_REPLICAS',
    `could not release ${counted(missed.length, 'block')}, which only offline nodes can have`,
    { hint: 'that is repeated once they are online; cairn doctor checks the connections' }
  )
}

const WAITING = 'waiting for a member'

/** Replaces node ids with names in a reason from core. */
function withNodeNames(shell: PutOutcomeDeps, reason = WAITING): string {
  const newcomers = reason === WAITING ? newcomersOf(shell) : []
  if (newcomers.length > 0)
    return `replicas on nodes without a seat do not count yet: ${namesOf(shell, newcomers)}`
  return reason.replace(PEER_ID, (id) => shell.nameOf(id as PeerId))
}

function tooFewReplicas(
  shell: PutOutcomeDeps,
  failed: readonly SettledBlock[],
  cidOf: (key: BlockKey) => CID
): CairnError {
  const [first] = failed as [SettledBlock]
  if (failed.every(({ reason }) => reason?.includes(FULL_PREFIX))) {
    const why = withNodeNames(shell, first.reason).replace(FULL_PREFIX, '')
    const isDiskFull = shell.store.usage().diskFull === true && !why.includes('disk')
    const disk = isDiskFull ? `; the disk of ${shell.nameOf(shell.id)} is full` : ''
    const hours = Math.max(1, Math.round(shell.core.config.uploadIdleFullMs / HOUR_MS))
    return new CairnError('FULL', `not enough free space for the upload: ${why}${disk}`, {
      hint:
        'delete data and empty the trash (cairn trash purge --all), free disk space, add a node or raise ' +
        'its capacity, then put again to resume. ' +
        `Otherwise the partial upload is removed after ${hours === 1 ? 'an hour' : `${hours} hours`}`
    })
  }
  if (failed.every(({ reason }) => isQuotaRefusal(reason)))
    return new CairnError('QUOTA_EXCEEDED', withNodeNames(shell, first.reason))
  const named = failed
    .slice(0, 3)
    .map(({ key, receipts, needed }) => `${cidOf(key)} (${receipts.length} of ${needed})`)
  const more = failed.length > named.length ? ` and ${failed.length - named.length} more` : ''
  return new CairnError(
    'TOO_FEW_REPLICAS',
    `too few replicas were confirmed for ${named.join(', ')}${more}: ${withNodeNames(shell, first.reason)}`,
    { hint: 'put again to resume: stored blocks are not sent twice' }
  )
}
