/**
 * The states on which a run builds: the latest one, and those before it back to the first that has the last
 * version of every entry. They tell the run which disks to expect, and supply what it cannot read.
 */
import type { Ref } from '@cairn/client'
import { putFacts } from '@cairn/client/internal'
import { CairnError, isUnreadable, sleepingBlockOf } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { uncountedNodes } from '../states/copies.ts'
import type { StateDescription } from '../states/description.ts'
import { descriptionOf } from '../states/descriptions.ts'
import { type BackupState, latestState, savedMsOf } from '../states/states.ts'
import { listingFailure } from './unlisted-states.ts'

export interface Predecessor {
  root: BackupState['root']
  /** Undefined if it has none, or cannot be read. */
  description: StateDescription | undefined
  /** Undefined for the partial state. */
  state: BackupState | undefined
}

export interface Predecessors {
  /** Newest first. */
  all: Predecessor[]
  /** Why one of them cannot be read or listed now, although it is not lost. */
  failure: CairnError | undefined
}

/** @param states newest first */
export async function predecessorsOf(
  context: Context,
  name: string,
  { states, partial }: { states: readonly BackupState[]; partial: Ref | undefined }
): Promise<Predecessors> {
  const all: Predecessor[] = []
  let failure: CairnError | undefined
  let isUndescribed = false
  for (const { root, state } of candidates(states, partial)) {
    let description: StateDescription | undefined
    try {
      // A state without a description may lack anything, so all older ones count, and need not be read now.
      description = isUndescribed ? undefined : await descriptionOf(context, name, root)
      isUndescribed = description === undefined && state !== undefined
    } catch (error) {
      if (CairnError.is(error, 'DATA_LOST') || CairnError.is(error, 'WRONG_SECRET')) continue
      if (!isUnreadable(error)) throw error
      if (state !== undefined && (await isLost(context, state, error))) continue
      failure ??= error
    }
    all.push({ root, description, state })
    if (state !== undefined && description?.hasLastVersions === true) break
  }
  const wasInDoubt = all.find(({ state }) => state !== undefined)?.description?.hasLastVersions === false
  return { all, failure: failure ?? (await listingFailure(context, { name, states, wasInDoubt })) }
}

/** A read says DATA_LOST only while all nodes are online. But the blocks of sleeping nodes are known. */
async function isLost(context: Context, { isDamaged }: BackupState, error: CairnError): Promise<boolean> {
  return isDamaged === true && !sleepingBlockOf(error) && (await uncountedNodes(context)).length === 0
}

function candidates(
  states: readonly BackupState[],
  partial: Ref | undefined
): Omit<Predecessor, 'description'>[] {
  const latest = latestState(states, Date.now())
  const dated = states.slice(latest === undefined ? 0 : states.indexOf(latest))
  const all = dated.map((state) => ({ root: state.root, state }))
  if (partial?.root === undefined) return all
  const partialMs = putFacts(partial)?.putMs ?? Number.POSITIVE_INFINITY
  const later = dated.filter((state) => savedMsOf(state) > partialMs).length
  return [...all.slice(0, later), { root: partial.root, state: undefined }, ...all.slice(later)]
}
