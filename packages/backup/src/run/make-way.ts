/** Expired states make way for a run that does not fit its quota, as in Time Machine. */
import { setTimeout as wait } from 'node:timers/promises'
import { counted, operand } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { copiesOf } from '../states/copies.ts'
import { latestState, nextStateMs, statesOf, titleAt, withFileBytes } from '../states/states.ts'
import { lastSurvivor } from '../states/survival.ts'
import type { Predecessors } from './earlier-states.ts'
import type { Plan } from './plan.ts'
import { expiredStates, removeUnlocked, withoutSafest } from './prune.ts'

/** The wait for the quota to show the freed space, and the interval of its checks, ms. */
const RELEASE_MS = 120_000
const POLL_MS = 1_000
/** The usage has settled once so many checks in a row find it unchanged. */
const SETTLED_POLLS = 3

/**
 * Removes the states that would expire once this run is saved. The run may still fail, so the latest state
 * stays, and so do those with versions that it lacks, the latest that would survive the loss of this
 * machine, and the latest with the most copies.
 * @returns their titles, once the quota shows their space
 */
export async function makeWay(
  context: Context,
  { options, settings, ref, predecessors }: Plan
): Promise<string[]> {
  const { reporter, signal } = context
  const { name, allowShrink = false } = options
  const client = await context.client()
  const states = await statesOf(client, name, signal)
  const latest = latestState(states, Date.now())
  const { retention, timeZone, gapMs } = settings
  if (latest === undefined || retention === undefined) return []
  const atMs = nextStateMs(states, Date.now())
  const [{ bytes } = latest] = await withFileBytes(context, [latest])
  const added = { name: titleAt(name, atMs), atMs, bytes }
  const pruning = { name, states, added, receipts: [], retention, timeZone, gapMs, allowShrink }
  const survivor = await lastSurvivor(client, { states, ref }, signal)
  if (survivor === undefined) return []
  const stays = [latest.name, survivor.name, ...needed(predecessors)]
  const others = (await expiredStates(context, pruning)).filter((state) => !stays.includes(state.name))
  const count = others.length === 0 ? undefined : await copiesOf(context, survivor.root)
  if (count === undefined) return []
  const shortage =
    count.copies < count.wanted
      ? { root: survivor.root, replicas: count.copies, completeRoot: undefined }
      : undefined
  const expired = await withoutSafest(context, { ...pruning, shortage }, others)
  if (expired.length === 0) return []

  reporter.info('The quota is full, so the expired states are removed first.')
  const usedBytes = async () => (await client.status()).quota?.usedBytes ?? 0
  const before = await usedBytes()
  const pruned: string[] = []
  const locked = await removeUnlocked(context, expired, { retention, pruned })
  if (locked > 0) {
    reporter.info(
      `Keeping ${counted(locked, 'expired state')} that friends have locked.\n` +
        '  If you need that space now, ask a friend to run on their machine: ' +
        `cairn backup unlock ${operand((await client.node()).name)}`
    )
  }
  if (pruned.length === 0) return []
  const untilMs = performance.now() + RELEASE_MS
  for (let [last, polls] = [before, 0]; polls < SETTLED_POLLS && performance.now() < untilMs;) {
    await wait(POLL_MS, undefined, { signal })
    const now = await usedBytes()
    polls = now < before && now === last ? polls + 1 : 0
    last = now
  }
  return pruned
}

/**
 * A state of an earlier Cairn version may lack anything, but a full quota must not block its backup for good.
 */
function needed({ all }: Predecessors): string[] {
  const undescribed = all.findIndex(
    ({ description, state }) => state !== undefined && description === undefined
  )
  return all
    .slice(0, undescribed === -1 ? undefined : undescribed + 1)
    .flatMap(({ state }) => state?.name ?? [])
}
