/**
 * Health status of one DAG. Every online node is asked for each of its blocks, and every sleeper's inventory.
 */
import { keyOf } from '@cairn/blocks'
import { isUnclaimed, members, type PeerId, sleepingStoringMembers } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { DagStatus, OnWork } from '../api/node.ts'
import { type ClaimedCopiesDeps, claimedCopies, isOwnBlock } from '../blocks/claimed-copies.ts'
import { knownClaims } from '../blocks/known-claims.ts'
import { forEachSizedBlock, type SizedBlocksDeps } from '../blocks/sized-blocks.ts'
import type { FoundBlock } from '../blocks/tree-walk.ts'
import { offlineNodes } from '../shell/node-list.ts'
import { INQUIRY_KEYS, inquire, type QueryDeps, survey } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { absentNodes } from './absent-nodes.ts'
import { nodesDeferringRepair } from './deferred-repair.ts'
import { repairEtaMs } from './repair-forecasts.ts'
import {
  missingBlocksReason,
  type ReasonInput,
  reasonOf,
  removedReason,
  type StatusTextDeps,
  whatIfReason
} from './status-text.ts'
import { verdictOf } from './verdict.ts'

export type DagStatusDeps = StatusTextDeps &
  SizedBlocksDeps &
  ClaimedCopiesDeps &
  QueryDeps &
  Pick<Shell, 'sleep' | 'sleepers'> &
  Parameters<typeof survey>[0]

/** Limit on lost blocks that are listed. */
const LOST_NAMED_MAX = 100

export interface DagStatusOptions {
  wanted: number
  onProgress?: OnWork | undefined
  signal?: AbortSignal | undefined
  /** Nodes to treat as lost. */
  without?: readonly PeerId[] | undefined
  /** For a bucket: counts only the objects with this key prefix. */
  prefix?: string | undefined
}

/** Asks every online node which blocks of a DAG it holds. */
export async function safetyOfDag(
  shell: DagStatusDeps,
  root: CID,
  request: DagStatusOptions
): Promise<DagStatus> {
  const { wanted, onProgress, signal, without, prefix } = request
  const lostNodes = new Set(without)
  const counted = newCount(wanted)
  const isOwn = await isOwnBlock(shell, keyOf(root), wanted)
  let batch: FoundBlock[] = []
  const count = async (): Promise<void> => {
    const pending = batch
    batch = []
    if (pending.length === 0) return
    signal?.throwIfAborted()
    const keys = pending.map(({ cid }) => keyOf(cid))
    const answer = await inquire(shell, keys)
    const stored = new Map(keys.map((key) => [key, answer.holders.get(key) ?? []]))
    const copies = await claimedCopies(shell, stored, { isOwn })
    for (const peer of answer.silent) counted.silent.add(peer)
    for (const reached of pending) {
      const key = keyOf(reached.cid)
      const isLeft = (peer: PeerId) => !lostNodes.has(peer)
      const found = copies.get(key)
      const online = found?.online.filter(isLeft) ?? []
      const asleep = found?.asleep.filter(isLeft) ?? []
      // A block is not lost while a sleeper has it for somebody else.
      if (online.length + asleep.length === 0)
        asleep.push(...(found?.unclaimedAsleep.filter(isLeft).slice(0, 1) ?? []))
      add(counted, reached, [...online, ...asleep])
      if (online.length > 0 || asleep.length === 0) continue
      counted.hasSleepingFolder ||= reached.readError !== undefined
      counted.unavailable.blocks++
      counted.unavailable.bytes += reached.size ?? 0
    }
    onProgress?.({ blocks: counted.blocks })
  }
  await forEachSizedBlock(shell, root, { prefix, signal }, async (block) => {
    if (batch.push(block) === INQUIRY_KEYS) await count()
  })
  await count()
  return dagStatus(shell, root, counted, request)
}

interface DagCount extends Pick<DagStatus, 'byCopies' | 'bytesByCopies' | 'lost' | 'blocks' | 'bytes'> {
  readonly byHolder: Map<PeerId, number>
  readonly silent: Set<PeerId>
  readonly left: { blocks: number; bytes: number }
  readonly unavailable: { blocks: number; bytes: number }
  /** Whether only sleepers have some node of the tree, so that the blocks below it are not counted. */
  hasSleepingFolder?: boolean
}

function newCount(wanted: number): DagCount {
  const byCopies = new Array<number>(wanted + 1).fill(0)
  const none = { blocks: 0, bytes: 0 }
  const lists = { byCopies, bytesByCopies: [...byCopies], lost: [] }
  return {
    ...none,
    ...lists,
    byHolder: new Map(),
    silent: new Set(),
    left: { ...none },
    unavailable: { ...none }
  }
}

function add(counted: DagCount, { cid, size = 0 }: FoundBlock, holders: readonly PeerId[]): void {
  const { byCopies, bytesByCopies, byHolder, left, lost } = counted
  for (const peer of holders) byHolder.set(peer, (byHolder.get(peer) ?? 0) + 1)
  const wanted = byCopies.length - 1
  const at = Math.min(holders.length, wanted)
  byCopies[at] = (byCopies[at] ?? 0) + 1
  bytesByCopies[at] = (bytesByCopies[at] ?? 0) + size
  counted.blocks++
  counted.bytes += size
  if (at === 0 && lost.length < LOST_NAMED_MAX) lost.push(cid)
  if (at === wanted || at === 0) return // a block without any replica cannot be repaired
  left.blocks++
  left.bytes += size
}

async function dagStatus(
  shell: DagStatusDeps,
  root: CID,
  counted: DagCount,
  request: DagStatusOptions
): Promise<DagStatus> {
  const { byHolder, silent: _, left, unavailable, hasSleepingFolder, ...total } = counted
  const { wanted } = request
  const ofCounted = verdictOf(total.byCopies.slice(0, wanted), wanted)
  const verdict = ofCounted === 'healthy' && hasSleepingFolder ? 'under-replicated' : ofCounted
  const states = new Map(members(shell.core.membership).map(({ id, state }) => [id, state]))
  const isWhatIf = request.without !== undefined
  const isRemoved = !isWhatIf && verdict !== 'lost' && (await isRootUnclaimed(shell, root, wanted))
  const repairing = isRemoved ? { blocks: 0, bytes: 0 } : left
  const silent = [...counted.silent]
  const repair = repairing.blocks === 0 || isWhatIf ? undefined : await networkRepair(shell, silent)
  const etaMs = repairing.blocks === 0 ? 0 : repair?.etaMs
  const absent = absentNodes(shell)
  const isLossCertain = verdict === 'lost' && silent.length === 0 && offlineNodes(shell).length === 0
  return {
    root,
    verdict,
    reason: isRemoved
      ? removedReason(shell, silent)
      : dagReason(shell, counted, request, { verdict, ...repair }),
    wanted,
    ...total,
    repairing,
    ...(hasSleepers(shell) && { unavailable }),
    ...(hasSleepingFolder && { isPartial: true }),
    ...(isLossCertain && { isLossCertain }),
    ...(absent.length > 0 && { absent }),
    etaSeconds: etaMs === undefined ? undefined : Math.ceil(etaMs / 1_000),
    holders: [...byHolder].map(([peer, blocks]) => {
      return { peer, name: shell.nameOf(peer), state: states.get(peer) ?? 'dead', blocks }
    })
  }
}

function dagReason(
  shell: DagStatusDeps,
  counted: DagCount,
  { wanted, without }: DagStatusOptions,
  repair: Pick<ReasonInput, 'verdict' | 'deferring' | 'lagging'>
): string {
  const { blocks, byCopies, left, unavailable } = counted
  const silent = [...counted.silent]
  const short = byCopies.slice(0, wanted)
  if (without !== undefined) return whatIfReason(shell, without, { short, wanted, silent })
  const [lost = 0] = byCopies
  if (lost > 0) return missingBlocksReason(shell, { blocks, lost, silent })
  const reason = reasonOf(shell, { ...repair, wanted, short: left.blocks, silent, unavailable })
  return counted.hasSleepingFolder ? `${reason}; the blocks that they list are not counted` : reason
}

async function isRootUnclaimed(shell: DagStatusDeps, root: CID, replicas: number): Promise<boolean> {
  for await (const claims of knownClaims(shell, keyOf(root), replicas)) {
    if (claims.length > 0) return isUnclaimed(claims)
  }
  return false
}

const hasSleepers = ({ core }: DagStatusDeps): boolean => sleepingStoringMembers(core.holders).length > 0

/** The network's ETA is an upper bound, because blocks with the fewest copies are repaired first. */
async function networkRepair(shell: DagStatusDeps, silent: readonly PeerId[]) {
  const deferring = await nodesDeferringRepair(shell, silent)
  if (hasSleepers(shell)) return { deferring, etaMs: undefined }
  const { tally, lagging } = await survey(shell)
  return { deferring, lagging, etaMs: deferring.length === 0 ? repairEtaMs(shell, tally) : undefined }
}
