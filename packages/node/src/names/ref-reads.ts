/** Reads of refs. A latest read finishes or settles an open update, so that it returns only final records. */
import { promiseTask, runTask, systemRuntime } from '@cairn/blocks'
import {
  CairnError,
  checkRefName,
  fromRefName,
  isInline,
  noQuorum,
  type RefEntry,
  readLatestRef,
  refId
} from '@cairn/core'
import type { RefView } from '../api/refs.ts'
import type { RefName } from '../shell/reads.ts'
import { type ActionOf, ask, type RefStateDeps, type RefsState, votersOnline } from './ref-state.ts'
import { claimAndPropose, renewRef } from './ref-updates.ts'
import { viewOf } from './ref-views.ts'

type RefReadsDeps = RefStateDeps

function readEntry(state: RefsState, ref: RefName, latest: boolean): Promise<ActionOf<'ref-read-finished'>> {
  const id = refId({ owner: ref.owner, name: checkRefName(ref.name) }, state.shell.crypto.sha256)
  return ask<'ref-read-finished'>(state, {
    type: 'ref-read',
    id,
    latest,
    owner: ref.owner,
    own: ref.owner === state.shell.id
  })
}

export async function getRef(state: RefsState, ref: RefName, latest: boolean): Promise<RefView | undefined> {
  if (latest) return await readLatest(state, ref, (entry) => entry.best && viewOf(state.shell, entry, true))
  const { entry, quorum } = await readEntry(state, ref, false)
  return entry.best && viewOf(state.shell, entry, quorum)
}

/** @param answer is called with an entry whose best record is final */
export async function readLatest<T extends object | undefined>(
  state: RefsState,
  ref: RefName,
  answer: (entry: RefEntry) => T
): Promise<T> {
  /** Why this node could not propose, such as a full disk. It could not settle either. */
  let failure: string | undefined
  const reading = readLatestRef({
    runtime: systemRuntime,
    read: () => promiseTask(readEntry(state, ref, true)),
    *propose(record, why) {
      const proposing =
        why === 'finish' && isInline(record)
          ? claimAndPropose(state, record, undefined)
          : ask<'ref-updated'>(state, { type: 'ref-propose', record })
      const { outcome } = yield* promiseTask(proposing)
      failure = outcome.type === 'failed' ? outcome.reason.replace(/; the outcome.*/, '') : undefined
      return outcome
    },
    *settle() {
      if (failure !== undefined || ref.owner !== state.shell.claimer.id) return false
      return (yield* promiseTask(renewRef(state, ref))).type === 'acknowledged'
    },
    answer
  })
  const view = await runTask(reading)
  if (view === 'no-quorum') throw unreadable(state.shell, ref)
  if (view === 'split') throw failure === undefined ? split(ref.name) : unconfirmed(state.shell, ref, failure)
  return view
}

function unconfirmed(shell: RefReadsDeps, { name }: RefName, failure: string): CairnError {
  const what = `${shell.nameOf(shell.id)} cannot confirm the latest state of ${fromRefName(name)}`
  return new CairnError('TOO_FEW_REPLICAS', `${what}: ${failure}`, {
    hint: 'use another node, and check this one with cairn status'
  })
}

function split(name: string): CairnError {
  return new CairnError(
    'TOO_FEW_REPLICAS',
    `concurrent updates of ${fromRefName(name)} are not resolved yet`,
    {
      hint: 'retry; a read without --latest returns the last acknowledged state'
    }
  )
}

function unreadable(shell: RefReadsDeps, ref: RefName): CairnError {
  const count = votersOnline(shell, ref)
  return noQuorum(
    ref.name,
    count.isKnown ? 'its latest state is unknown' : 'cannot tell whether it exists',
    count
  )
}
