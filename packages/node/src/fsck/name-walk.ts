/**
 * The walk of all names, pins and trash entries behind `status`. It reports blocks that no online node has,
 * and in the background it also claims those that their name does not. Unlike the full check it scans no
 * store, works in any network, and needs no answer from an offline node.
 *
 * All trees are first walked together. Only if that misses a block, or claims are checked, is each name
 * walked by itself. A name may release blocks meanwhile, so it is read again before a block counts as lost.
 */
import { setTimeout as wait } from 'node:timers/promises'
import {
  actingHolders,
  type BlockFinding,
  type BlockKey,
  CairnError,
  checkBlock,
  claimantsOfName,
  isClaimGroupName,
  mergeClaims,
  type PeerId,
  type Reach,
  type RefRecord,
  type Register,
  slotOf,
  toHex,
  toUtf8
} from '@cairn/core'
import { areLossesAccepted, isDamageAccepted, NO_LOST_BLOCKS, withLostBlock } from '@cairn/core/internal'
import type { ScratchSet } from '@cairn/store'
import { pauseAfter } from '../base/duty-cycle.ts'
import { checkedClaims, type KnownClaimsDeps } from '../blocks/known-claims.ts'
import { addNew, hex } from '../blocks/tree-walk.ts'
import { PROOFS_MAX } from '../channels/frame.ts'
import { rootsOf } from '../claims/trees.ts'
import { lostNameOf } from '../health/loss-text.ts'
import { titleOf } from '../health/name-status.ts'
import type { WalkOptions, WalkResult } from '../health/walker.ts'
import { withScratchSet } from '../home/scratch.ts'
import { hasOpenLog } from '../names/log-marks.ts'
import { chargedTest } from '../names/own-refs.ts'
import { recordView } from '../names/ref-views.ts'
import { namesOf } from '../shell/peer-names.ts'
import { privatePeers } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { type BlockScan, type BlockScanDeps, createBlockScan, type ScannedBlock } from './block-scan.ts'
import { type CheckedName, readName, refreshName, treesOf } from './names.ts'
import { type RepairDeps, restoreClaims } from './repair.ts'

type NameWalkDeps = BlockScanDeps & KnownClaimsDeps & RepairDeps & Pick<Shell, 'home'>
type Signers = readonly { id: PeerId }[]
type Finding = Extract<BlockFinding<CheckedName>, { tombstone: unknown }> & ScannedBlock

/** Buckets whose logs are folded at a time. */
const LOGS_AT_ONCE = 16
/** Walks of a name that keeps releasing blocks while it is walked. */
const ATTEMPTS_MAX = 3
/** The background walk pauses after this much work, ms. */
const WORK_MS = 100
/** Prefix of the lost blocks in the scratch set. The scan uses lower ones. */
const LOST = '10'

interface Walk extends WalkOptions {
  readonly shell: NameWalkDeps
  readonly set: ScratchSet
  readonly scan: BlockScan
  readonly result: WalkResult
  /** Raised after a tree that lacks blocks, so that the next name does not skip shared subtrees. */
  generation: number
}

export function walkNames(shell: NameWalkDeps, siblings: Signers, options: WalkOptions): Promise<WalkResult> {
  return withScratchSet(shell.home.path, async (set) => {
    const { signal, isBackground } = options
    const result: WalkResult = { lost: [], lostBlocks: 0, gap: undefined }
    const onGap = (reason: string): void => {
      result.gap ??= reason
    }
    const pause = isBackground ? dutyCycle(signal) : async () => undefined
    const scan = createBlockScan(shell, set, { signal, pause, onGap })
    const records = await listRetaining(shell, siblings, onGap)
    // A name with accepted losses is known to lack blocks, which is no reason to walk each of the others.
    const sound = records.filter((record) => !isDamageAccepted(record))
    let isAnyMissing = false
    for await (const blocks of scan.blocksBelow(sound.flatMap(rootsOf), scopeOf(shell, 0, [])))
      isAnyMissing ||= blocks.some(({ held }) => !held)
    const walk: Walk = { ...options, shell, set, scan, result, generation: 1 }
    const suspects = isAnyMissing || isBackground ? records : records.filter(isDamageAccepted)
    for (const record of suspects) await checkName(walk, record)
    return result
  })
}

function dutyCycle(signal: AbortSignal): () => Promise<void> {
  let resumedMs = performance.now()
  return async () => {
    const workedMs = performance.now() - resumedMs
    if (workedMs < WORK_MS) return
    await wait(pauseAfter(workedMs), undefined, { signal })
    resumedMs = performance.now()
  }
}

/** The user's records that retain blocks. A claim group only repeats the trees of its pins. */
async function listRetaining(shell: NameWalkDeps, siblings: Signers, onGap: (reason: string) => void) {
  const peers = privatePeers(shell)
  const { records, responders } = await shell.refs.records()
  const unlisted = (shell.claimer.shared ? [shell.id, ...peers] : []).filter((id) => !responders.includes(id))
  if (unlisted.length > 0) onGap(`the names on ${namesOf(shell, unlisted)} could not be listed`)
  const isCharged = await chargedTest(shell, siblings)
  const retaining = records.filter((record) => isRetaining(record) && isCharged(recordView(shell, record)))
  // The latest objects of a bucket are only in its log, until a read folds them into its root.
  const fold = async (record: RefRecord): Promise<RefRecord> => {
    try {
      await shell.refs.get(record, { latest: true })
      return (await readName(shell, record)).record
    } catch (error) {
      if (!CairnError.is(error)) throw error
      onGap(`the latest writes to ${titleOf(record.name)} could not be read: ${error.message}`)
      return record
    }
  }
  const byLog = Map.groupBy(retaining, (record) => hasOpenLog({ shell: () => shell }, record))
  const all = byLog.get(false) ?? []
  for (const logged = byLog.get(true) ?? []; logged.length > 0; )
    all.push(...(await Promise.all(logged.splice(0, LOGS_AT_ONCE).map(fold))))
  return all
}

function isRetaining(record: RefRecord): boolean {
  return record.root !== undefined && !isClaimGroupName(record.name)
}

/** Names with the same claimants, such as the states of a backup, share a scope. */
function scopeOf({ crypto }: NameWalkDeps, generation: number, claimants: readonly string[]): string {
  return hex(generation, 8) + toHex(crypto.sha256(toUtf8(claimants.join())).subarray(0, 12))
}

async function checkName(walk: Walk, listed: RefRecord): Promise<void> {
  const { shell, result } = walk
  let record = listed
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
    // The claims of a sibling do not count, because they may end with its lease.
    const claimants = claimantsOfName(record, shell.claimer.id, shell.crypto.sha256)
    const name: CheckedName = { ...claimants, record, forks: [], state: 'stable', isUnreadable: false }
    const outcome = await checkTrees(walk, name)
    if (outcome === 'intact') return
    if (name.state === 'changed') record = (await readName(shell, record)).record
    if (!isRetaining(record)) return
    if (outcome === 'released') continue
    result.lost.push(lostNameOf(recordView(shell, record), outcome))
    return
  }
  result.gap ??= `${titleOf(record.name)} kept changing`
}

/** Returns the first tree that has lost blocks, or `released` if the walk has met a collection. */
async function checkTrees(walk: Walk, name: CheckedName): Promise<Reach | 'released' | 'intact'> {
  const { shell, scan, set, result } = walk
  // Elsewhere a sibling may have claimed the blocks with its own key.
  const checksClaims = walk.isBackground && (shell.claimer.shared || name.record.owner === shell.id)
  const scope = scopeOf(shell, walk.generation, checksClaims ? name.protecting : [])
  let lostIn: Reach | undefined
  let isReleased = false
  let isRepinned = false
  /** Only of a name with accepted losses. A block may be in several of its trees. */
  const lost = new Set<BlockKey>()
  let newlyLost = 0
  for (const [reach, roots] of treesOf(name)) {
    for await (const blocks of scan.blocksBelow(roots, scope)) {
      if (blocks.some(({ held }) => !held)) walk.generation++
      const suspects = blocks.filter(({ held }) => !held || (checksClaims && !isRepinned))
      const findings = await findingsAmong(shell, name, reach, suspects)
      if (findings.length === 0) continue
      await refreshName(shell, name)
      const { released = [], missing = [], unclaimed = [] } = Object.groupBy(findings, (one) => kindOf(one))
      isReleased ||= name.state === 'changed' && released.some(({ held }) => !held)
      if (missing.length > 0) lostIn ??= reach
      // A recovery does not search forks, so it cannot accept their losses one by one.
      if (reach !== 'fork' && isDamageAccepted(name.record)) for (const { key } of missing) lost.add(key)
      newlyLost += (await addNew(set, missing, ({ key }) => LOST + key)).length
      if (unclaimed.length > 0 && name.state === 'stable')
        isRepinned = await claimAgain(shell, name, unclaimed)
    }
  }
  const summary = [...lost].reduce(withLostBlock, NO_LOST_BLOCKS)
  if (lostIn !== undefined && areLossesAccepted(name.record, summary)) return 'intact'
  result.lostBlocks += newlyLost
  return lostIn ?? (isReleased ? 'released' : 'intact')
}

/** A name with a lifetime loses its claims without a new record. */
function kindOf({ type, name, tombstone }: Finding): Finding['type'] | 'released' {
  const mayHaveReleased = name.state === 'changed' || name.record.lifetimeMs > 0
  return mayHaveReleased && tombstone !== undefined ? 'released' : type
}

/** Returns true if that has claimed all blocks of the name. A failure does not end the walk. */
async function claimAgain(shell: NameWalkDeps, name: CheckedName, blocks: readonly Finding[]) {
  const what = `${blocks.length} of the blocks of ${titleOf(name.record.name)} had no claim`
  try {
    const isComplete = await restoreClaims(shell, name, blocks)
    shell.log('warn', `${what}, and could have been collected; they are protected again`)
    return isComplete
  } catch (error) {
    if (!CairnError.is(error)) throw error
    shell.log('error', `${what}, and could not be claimed: ${error.message}; run cairn fsck --repair`)
    return false
  }
}

/** Asks the holders for the claims on these blocks, until one shows that a block is in order. */
async function findingsAmong(
  shell: NameWalkDeps,
  name: CheckedName,
  reach: Reach,
  blocks: readonly ScannedBlock[]
): Promise<Finding[]> {
  const reachedBy = new Map([[name, reach]])
  const claims = new Map<BlockKey, readonly Register[]>()
  const add = (key: BlockKey, more: readonly Register[]) =>
    claims.set(key, mergeClaims(claims.get(key) ?? [], more))
  /** Blocks whose claims are known only in part. */
  const uncertain = new Set<BlockKey>()
  const judge = (some: readonly ScannedBlock[]): Finding[] =>
    some.flatMap(({ key, held }) =>
      checkBlock({ held, claims: claims.get(key) ?? [], reachedBy }, () => []).flatMap((finding) =>
        'tombstone' in finding && !(held && uncertain.has(key)) ? [{ ...finding, key, held }] : []
      )
    )
  const heads = await shell.store.knownHeads(blocks.map(({ key }) => key))
  for (const [i, { key }] of blocks.entries()) add(key, heads[i]?.claims ?? [])
  let findings = judge(blocks)
  const { replicas } = name.record
  for (let rank = 0; rank < replicas; rank++) {
    const holderOf = (key: BlockKey) => actingHolders(shell.core.holders, slotOf(key), replicas)[rank]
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
