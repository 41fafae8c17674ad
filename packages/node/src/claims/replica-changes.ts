/**
 * Changes of a name's replication factor: executes the core's plans (`refs/rules/replica-change.ts`). Its
 * walks of whole trees run beside the name's commits. What a failure or a restart interrupts is resumed.
 */
import { keyOf } from '@cairn/blocks'
import {
  changesReplicas,
  claimantOf,
  claimSequence,
  claimsToAdjust,
  claimsToRaise,
  createLru,
  facetsOf,
  fromRefName,
  type HeldClaim,
  needsSecondUpdate,
  type RefRecord
} from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { serialQueueByKey } from '../base/serial-queue.ts'
import { type KnownClaimsDeps, knownClaims } from '../blocks/known-claims.ts'
import { otherNodes } from '../blocks/lost-blocks.ts'
import type { NodeClaims, ReplicaChange } from '../shell/claims.ts'
import type { RefAccessDeps } from '../shell/names.ts'
import type { Shell } from '../shell/shell.ts'
import { openReplicaIntents, type ReplicaIntents } from './replica-intents.ts'
import { nameClaimer, rootsOf } from './trees.ts'

type ReplicaChangesDeps = KnownClaimsDeps &
  RefAccessDeps &
  Pick<Shell, 'usable'> &
  Pick<NodeClaims, 'claimAgain'>

/** Walks in a row, each of a later record, while garbage collection overtakes them. */
const WALKS_MAX = 3
/** Delay before an unfinished adjustment is repeated, ms. It costs a walk of the whole name. */
const RETRY_MS = 300_000
/** Names whose delay is remembered. */
const DELAYED_MAX = 10_000

export interface ReplicaChanges {
  begin(id: string): ReplicaChange
  /** Continues the changes that have no update in flight. */
  resume(): Promise<void>
}

interface Context {
  readonly shell: ReplicaChangesDeps
  readonly intents: ReplicaIntents
}

export function createReplicaChanges(shell: ReplicaChangesDeps, home: string): ReplicaChanges {
  const context: Context = { shell, intents: openReplicaIntents(home) }
  const inFlight = new Set<{ id: string }>()
  const retryAtMs = createLru<string, number>({ max: DELAYED_MAX })
  const serial = serialQueueByKey()
  const settle = (id: string, exact?: RefRecord) =>
    serial(id, async () => {
      if (await settleIntents(context, id, exact)) retryAtMs.delete(id)
      else retryAtMs.set(id, performance.now() + RETRY_MS)
    })
  let resuming: Promise<void> | undefined
  const resumeAll = async (): Promise<void> => {
    for (const id of new Set((await context.intents.list()).map((intent) => intent.id))) {
      const isDue = performance.now() >= (retryAtMs.get(id) ?? 0)
      if (isDue && ![...inFlight].some((update) => update.id === id)) await settle(id)
    }
  }
  return {
    resume() {
      resuming ??= resumeAll().finally(() => {
        resuming = undefined
      })
      return resuming
    },
    begin(id) {
      const update = { id }
      /** The record whose trees `prepare` has claimed, with the higher factor. */
      let raised: RefRecord | undefined
      /** A proposal whose blocks all have its factor before the vote. */
      let exact: RefRecord | undefined
      let isUnfinished = false
      const addIntent = (sequence: number) => {
        inFlight.add(update)
        return context.intents.add({ id, sequence })
      }
      return {
        async prepare(replicas) {
          const last = await latestOf(shell, id)
          if (last?.root === undefined) return
          // Also for an unchanged factor, so that repeating a change completes it on any node.
          await addIntent(claimSequence(last) + 1)
          const holding = claimsToRaise(nameClaimer(shell), last, replicas)
          if (holding === undefined) return
          const missing = await shell.claimAgain(holding)
          // Blocks that the current record lacks are left to the proposal, which decides whether it may.
          if (missing === 0 || (await latestOf(shell, id))?.hash !== last.hash) raised = { ...last, replicas }
        },
        async onProposal(record, last) {
          if (last === undefined || !changesReplicas(nameClaimer(shell), record, last)) return last
          await addIntent(claimSequence(record))
          isUnfinished ||= needsSecondUpdate(record, last)
          if (record.replicas < last.replicas) return last
          if (raised === undefined || raised.hash === last.hash) exact = record
          return raised?.replicas === record.replicas ? { ...last, replicas: record.replicas } : last
        },
        needsSecondUpdate: () => isUnfinished,
        async finish(committed) {
          if (inFlight.delete(update) && committed !== undefined)
            await settle(id, committed.hash === exact?.hash ? committed : undefined)
        }
      }
    }
  }
}

async function latestOf({ refs }: ReplicaChangesDeps, id: string): Promise<RefRecord | undefined> {
  return (await refs.finalRecords(id, { latest: true }))?.best
}

/**
 * Adjusts the claims for the changes whose outcome is known, and drops their intents. Returns false if that
 * failed. @param exact a final record that needs no adjustment
 */
async function settleIntents(context: Context, id: string, exact: RefRecord | undefined): Promise<boolean> {
  const { shell, intents } = context
  let final = exact
  try {
    const recorded = (await intents.list()).filter((intent) => intent.id === id)
    final ??= await latestOf(shell, id)
    const sequence = final === undefined ? 0 : claimSequence(final)
    const decided = recorded.filter((intent) => intent.sequence <= sequence)
    if (final === undefined || decided.length === 0) return true
    if (exact === undefined && !(await adjust(context, final))) return false
    for (const intent of decided) await intents.remove(intent)
    return true
  } catch (error) {
    shell.usable()
    const name = final === undefined ? 'a name' : fromRefName(final.name)
    shell.log('warn', `the copies of ${name} are adjusted later: ${asCairnError(error).message}`)
    return false
  }
}

/** Returns false if a later walk may find blocks that this one missed. */
async function adjust({ shell }: Context, first: RefRecord): Promise<boolean> {
  let record: RefRecord | undefined = first
  for (let walks = 0; record !== undefined && walks < WALKS_MAX; walks++) {
    const holding = claimsToAdjust(nameClaimer(shell), record, await claimsOnRoots(shell, record))
    if (holding === undefined || (await shell.claimAgain(holding)) === 0) return true
    const latest = await latestOf(shell, record.id)
    if (latest?.hash === record.hash || facetsOf(record.metadata).isDamaged)
      return otherNodes(shell).offline.length === 0
    record = latest
  }
  return false
}

async function claimsOnRoots(shell: ReplicaChangesDeps, record: RefRecord): Promise<HeldClaim[]> {
  const claimant = claimantOf({ kind: 'ref', owner: shell.claimer.id, id: record.id }, shell.crypto.sha256)
  const found: HeldClaim[] = []
  for (const root of rootsOf(record)) {
    for await (const claims of knownClaims(shell, keyOf(root), record.replicas))
      found.push(...claims.filter((claim) => claim.claimant === claimant))
  }
  return found
}
