/**
 * The walk of all names, pins and trash entries behind `status`. It reports blocks that no online node has,
 * and on request it also claims those that their name does not. Unlike the full check it scans no
 * store, works in any network, and needs no answer from an offline node.
 *
 * Unless claims are checked, all trees are first walked together. Only if that misses a block is each name
 * walked by itself.
 *
 * After a loss, every walk checks claims. A lost block may be stored again through any name, and then lacks
 * the claims of the others. Without them it would be collected again, after `status` had found it.
 */
import { setTimeout as wait } from 'node:timers/promises'
import { isClaimGroupName, type PeerId } from '@cairn/core'
import { isDamageAccepted } from '@cairn/core/internal'
import { pauseAfter } from '../base/duty-cycle.ts'
import { rootsOf } from '../claims/trees.ts'
import type { WalkOptions, WalkResult } from '../health/walker.ts'
import { withScratchSet } from '../home/scratch.ts'
import { chargedTest } from '../names/own-refs.ts'
import { recordView } from '../names/ref-views.ts'
import { namesOf } from '../shell/peer-names.ts'
import { privatePeers } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { createBlockScan } from './block-scan.ts'
import { checkName, type NameCheckDeps, scopeOf, type Walk } from './name-check.ts'
import { listRetaining } from './retaining.ts'

type NameWalkDeps = NameCheckDeps & Pick<Shell, 'home' | 'losses'>
type Signers = readonly { id: PeerId }[]

/** The background walk pauses after this much work, ms. */
const WORK_MS = 100

export async function walkNames(
  shell: NameWalkDeps,
  siblings: Signers,
  options: WalkOptions
): Promise<WalkResult> {
  const { losses } = shell
  const checksClaims = options.checksClaims || losses.hasLostBlocks
  const result = await walkTreesOfNames(shell, siblings, { ...options, checksClaims })
  const isAllClaimed = checksClaims && result.gap === undefined
  const hasLostBlocks = result.lost.length > 0 || (losses.hasLostBlocks && !isAllClaimed)
  if (hasLostBlocks !== losses.hasLostBlocks) {
    losses.hasLostBlocks = hasLostBlocks
    await losses.save()
  }
  return result
}

function walkTreesOfNames(shell: NameWalkDeps, siblings: Signers, options: WalkOptions): Promise<WalkResult> {
  return withScratchSet(shell.home.path, async (set) => {
    const { signal, isBackground, checksClaims, needsAllNames = false } = options
    const result: WalkResult = { lost: [], lostBlocks: 0, gap: undefined }
    const onGap = (reason: string): void => {
      result.gap ??= reason
    }
    const pause = isBackground ? dutyCycle(signal) : async () => undefined
    const scan = createBlockScan(shell, set, { signal, pause, onGap })
    const { groups = [], records = [] } = Object.groupBy(await listOwn(shell, siblings, onGap), ({ name }) =>
      isClaimGroupName(name) ? 'groups' : 'records'
    )
    if (needsAllNames && result.gap !== undefined) return result
    const walk: Walk = { ...options, shell, set, scan, result, generation: 1 }
    if (checksClaims) {
      // A claim group only repeats the trees of its pins, but it has their claims, so it comes first.
      for (const record of [...groups, ...records]) await checkName(walk, record)
      return result
    }
    // A name with accepted losses is known to lack blocks, which is no reason to walk each of the others.
    const sound = records.filter((record) => !isDamageAccepted(record))
    let isAnyMissing = false
    for await (const blocks of scan.blocksBelow(sound.flatMap(rootsOf), scopeOf(shell, 0, [])))
      isAnyMissing ||= blocks.some(({ held }) => !held)
    const suspects = isAnyMissing ? records : records.filter(isDamageAccepted)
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

/** The user's records that retain blocks. */
async function listOwn(shell: NameWalkDeps, siblings: Signers, onGap: (reason: string) => void) {
  const peers = privatePeers(shell)
  const isCharged = await chargedTest(shell, siblings)
  const { records, responders, unfolded } = await listRetaining(shell, (one) =>
    isCharged(recordView(shell, one))
  )
  const unlisted = (shell.claimer.shared ? [shell.id, ...peers] : []).filter((id) => !responders.includes(id))
  if (unlisted.length > 0) onGap(`the names on ${namesOf(shell, unlisted)} could not be listed`)
  for (const reason of unfolded) onGap(reason)
  return records
}
