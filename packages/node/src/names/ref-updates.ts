/** Updates of refs: draft, sign, claim the blocks, propose, and release what is no longer retained. */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import {
  adoptedUploads,
  bestRef,
  CairnError,
  checkInternalForksRetained,
  checkRefName,
  DIRECTORY_NAME,
  type Draft,
  fromRefName,
  internalRefKind,
  leavesLogIntact,
  mayCreateName,
  metadataEntries,
  newRefWriter,
  onRefWriter,
  type PeerId,
  type RefBody,
  type RefRecord,
  type RefResult,
  type RefStep,
  type RefWant,
  readRef,
  reconfigurationOf,
  recreatedBody,
  refFailure,
  refId,
  refusalOf,
  signRef,
  withoutLastWrite,
  withRootTimes
} from '@cairn/core'
import type { RefOutcome, RefRequest, RefUpdate } from '../api/refs.ts'
import { asCairnError } from '../base/errors.ts'
import { approachFence } from '../claims/fences.ts'
import type { Claimer } from '../home/claim-signer.ts'
import { background } from '../shell/background.ts'
import type { ReplicaChange } from '../shell/claims.ts'
import type { RefUpdateOptions } from '../shell/names.ts'
import type { RefName } from '../shell/reads.ts'
import { guardDraft, guardPromotion } from './bucket-guard.ts'
import { type NetworkPause, pauseFor } from './commit-pauses.ts'
import { hasExpired } from './expiry.ts'
import { retainForks } from './fork-pins.ts'
import { endLog, hasOpenLog, withoutLogHeader } from './log-headers.ts'
import { type ActionOf, ask, type RefsState, votersOnline } from './ref-state.ts'
import { outcomeView, rootText, updateOf } from './ref-views.ts'
import { withReplacementTime } from './replacement-time.ts'

interface Change {
  request: RefRequest
  by: Pick<Claimer, 'id' | 'crypto'>
  updateOptions: RefUpdateOptions
}

/** One update, across its rounds. */
interface Attempt extends RefUpdateOptions {
  replicaChange: ReplicaChange
  pause?: NetworkPause | undefined
}

export async function setRef(
  state: RefsState,
  name: string,
  { request, by, updateOptions }: Change
): Promise<RefUpdate> {
  const { shell } = state
  if (isReserved(name, request, updateOptions)) {
    throw new CairnError('BAD_NAME', `the name ${name} is reserved`, { hint: 'choose another name' })
  }
  const want = wantOf(by.id, checkRefName(name), request)
  if (want.recover === true && name !== DIRECTORY_NAME) want.recoveryId = randomBytes(4).toString('hex')
  want.promoted = updateOptions.promoted
  // A compare-and-swap on the sequence has lost to the first commit after its read, so no pause would help.
  const pause = want.ifSequence === undefined && want.recover !== true ? pauseFor(state, want) : undefined
  const result = await update(state, want, { crypto: by.crypto, ...updateOptions, pause })
  if (result.type === 'acknowledged') return updateOf(shell, result)
  if (result.type !== 'too-few') throw refFailure(name, result, rootText)
  const silent = result.silent.map((peer) => shell.nameOf(peer as PeerId))
  throw refFailure(name, { ...result, silent }, rootText, votersOnline(shell, want))
}

/** Users may recover the network's own refs, but may not change what they retain. */
function isReserved(
  name: string,
  request: RefRequest,
  { claimGroup, restricted }: RefUpdateOptions
): boolean {
  const { root, replicas, lifetimeMs } = request
  if (internalRefKind(name) !== 'claim-group' || claimGroup === true)
    return name === DIRECTORY_NAME && root !== 'same'
  return root !== 'same' || replicas !== undefined || lifetimeMs !== undefined || restricted === true
}

export async function proposeRef(
  state: RefsState,
  bytes: Uint8Array,
  { name, updateOptions }: { name: string | undefined; updateOptions: RefUpdateOptions }
): Promise<RefOutcome> {
  const { shell } = state
  const record = readRef(bytes, shell.network.id, shell.crypto)
  // Expelled nodes keep this key. Members sign with it themselves, and never need to propose through the API.
  if (shell.claimer.shared && record.owner === shell.claimer.id) {
    throw new CairnError('FORBIDDEN', "only the network's own nodes may sign updates of its names", {
      hint: 'let the node sign the update, or use a key of your own'
    })
  }
  if (name !== undefined && record.name !== name) {
    throw new CairnError(
      'BAD_REQUEST',
      `the record is for the name ${fromRefName(record.name)}, not for ${fromRefName(name)}`
    )
  }
  // The claims must not lower the factor of the predecessor, which another node may have drafted from.
  const known = bestRef(shell.core.refs, record.id)
  if (record.predecessors.length > 0 && !record.predecessors.includes(known?.hash ?? ''))
    await ask<'ref-read-finished'>(state, { type: 'ref-read', id: record.id, latest: true })
  await retainForks(state, record)
  const replicaChange = shell.claims.beginReplicaChange(record.id)
  let outcome: Awaited<ReturnType<typeof vote>> | undefined
  try {
    outcome = await vote(state, record, { ...updateOptions, replicaChange })
    return outcomeView(shell, outcome)
  } finally {
    await replicaChange.finish(outcome?.type === 'acknowledged' ? record : undefined)
  }
}

/** Runs an update, with the claims that a new replication factor needs before and after it. */
async function update(
  state: RefsState,
  want: RefWant,
  options: Pick<Claimer, 'crypto'> & Omit<Attempt, 'replicaChange'>
): Promise<RefResult> {
  const replicaChange = state.shell.claims.beginReplicaChange(refId(want, options.crypto.sha256))
  const attempt = { ...options, replicaChange }
  let result: RefResult | undefined
  try {
    if (isReplicaSetting(want)) await replicaChange.prepare(want.replicas)
    result = await runWriter(state, want, attempt)
    if (result.type === 'acknowledged' && replicaChange.needsSecondUpdate())
      result = (await lowerClaims(state, result.record, attempt)) ?? result
    return result
  } finally {
    options.pause?.end()
    await replicaChange.finish(result?.type === 'acknowledged' ? result.record : undefined)
  }
}

/** Whether the update sets the factor of whatever the name points to by then. */
function isReplicaSetting(want: RefWant): want is RefWant & { replicas: number } {
  const { root, replicas, ifSequence, ifRoot, recover } = want
  return root === 'same' && replicas !== undefined && (ifSequence ?? ifRoot) === undefined && recover !== true
}

/** Only an update lowers the claims of a name with a lifetime. If this one fails, the next does it. */
async function lowerClaims(
  state: RefsState,
  { owner, name, sequence }: RefRecord,
  { crypto, replicaChange }: Pick<Claimer, 'crypto'> & Attempt
): Promise<RefResult | undefined> {
  try {
    const want = { owner, name, root: 'same', ifSequence: sequence, isMaintenance: true } as const
    const result = await runWriter(state, want, { crypto, replicaChange })
    return result.type === 'acknowledged' ? result : undefined
  } catch (error) {
    const { message } = asCairnError(error)
    state.shell.log('warn', `${fromRefName(name)} keeps its copies until its next update: ${message}`)
    return undefined
  }
}

/** Drives the core's writer through draft, sign and propose until it ends. */
async function runWriter(
  state: RefsState,
  want: RefWant,
  { crypto, ...updateOptions }: Pick<Claimer, 'crypto'> & Attempt
): Promise<RefResult> {
  const { writer, step } = newRefWriter(want, Math.random)
  let next: RefStep = step
  while (next.type !== 'end') {
    if (next.type === 'draft') {
      if (next.afterMs > 0) await delay(next.afterMs)
      await updateOptions.pause?.renew()
      const draft = await draftOf(state, next.want, updateOptions)
      // Not in `draftOf`: a client with its own key refuses a draft with metadata that it has not requested.
      if (draft.type === 'draft') draft.body = withTimes(draft, updateOptions)
      next = onRefWriter(writer, { type: 'drafted', draft })
    } else if (next.type === 'sign') {
      const record = signRef(next.body, { sha256: crypto.sha256, sign: crypto.sign })
      await retainForks(state, record)
      next = onRefWriter(writer, { type: 'signed', record })
    } else {
      next = onRefWriter(writer, { type: 'updated', outcome: await vote(state, next.record, updateOptions) })
    }
  }
  return next.result
}

function withTimes(
  { body, chain }: Draft & { type: 'draft' },
  { bucket, promoted }: RefUpdateOptions
): RefBody {
  if (promoted !== undefined) return withRootTimes(promoted, body, Date.now())
  const [before, nowMs] = [chain.at(-1)?.record, Date.now()]
  return withRootTimes(before, bucket === true ? body : withReplacementTime(before, body, nowMs), nowMs)
}

/** @param updateOptions `isForClient`: a client verifies and signs the draft, and re-creates a name itself */
export async function draftOf(
  state: RefsState,
  want: RefWant,
  updateOptions: RefUpdateOptions & { isForClient?: boolean }
): Promise<ActionOf<'ref-drafted'>['draft']> {
  const { draft } = await ask<'ref-drafted'>(state, { type: 'ref-draft', want })
  if (draft.type !== 'draft') return draft
  const before = draft.chain.at(-1)?.record
  if (want.promoted !== undefined)
    return { ...draft, body: await guardPromotion(state.shell, { before, next: draft.body }) }
  const empty = makesFirstClaims(state, want, draft)
    ? await approachFence(state.shell, want, before)
    : undefined
  if (empty !== undefined) {
    // A condition on the sequence has held, and does not guard against this commit.
    const isConditional = want.ifSequence !== undefined && empty.root === undefined
    return await draftOf(state, isConditional ? { ...want, ifSequence: empty.sequence } : want, updateOptions)
  }
  if (updateOptions.hasMergedForks !== true) checkInternalForksRetained(before, draft.body)
  const isOpen = before !== undefined && hasOpenLog(state.shell, before)
  const retainsHeader = updateOptions.foldsLog === true || (isOpen && leavesLogIntact(want))
  if (isOpen && !retainsHeader && !(await endLog(state, before)))
    return await draftOf(state, want, updateOptions)
  const body = updateOptions.isForClient ? draft.body : await bodyToSign(state, want, draft)
  const next = retainsHeader ? body : withoutLogHeader(body)
  const update = { before, next, want }
  return { ...draft, body: await guardDraft(state.shell, update, updateOptions) }
}

/** Whether the draft creates a name or pin with claims of its own. */
function makesFirstClaims(
  { shell }: RefsState,
  want: RefWant,
  { body, chain }: Draft & { type: 'draft' }
): boolean {
  const isCreation = mayCreateName(want) && chain.at(-1)?.record.root === undefined
  return isCreation && adoptedUploads(body, shell.claimer.id).uploads.length === 0
}

/** The draft, without what it has inherited from maintenance, or from a removed or expired name. */
async function bodyToSign(
  { shell }: RefsState,
  want: RefWant,
  { body: draft, chain }: Draft & { type: 'draft' }
): Promise<RefBody> {
  const body = want.isMaintenance === true ? draft : withoutLastWrite(draft)
  const last = chain.at(-1)
  if (last === undefined || !mayCreateName(want)) return body
  const { record: former, receipts } = last
  const isRemovedOrExpired =
    former.root === undefined || (await hasExpired(shell, { ...former, receipts: [...receipts.values()] }))
  return isRemovedOrExpired ? recreatedBody(body, { want, former, replicas: shell.network.replicas }) : body
}

/** Claims what a record retains, proposes it, and releases what it no longer retains. */
async function vote(
  state: RefsState,
  record: RefRecord,
  { added, onProgress, replicaChange, pause }: Attempt
): Promise<ActionOf<'ref-updated'>['outcome']> {
  const { shell } = state
  const { outcome } = await claimAndPropose(state, record, added, replicaChange)
  if (outcome.type !== 'acknowledged') return outcome
  shell.claims.uploads.clients.onCommitted(record, added)
  // A removed name is released at once. If that fails, the ref's garbage collection retries it.
  if (record.root === undefined) {
    pause?.end()
    await shell.claims.releaseRecord(record, onProgress).catch((error) => {
      shell.log('warn', asCairnError(error).message)
    })
  }
  // Only this node can end its own claims, and there may be no later update to trigger that.
  else if (!shell.claimer.shared && record.owner !== shell.id) {
    background(state.shell, shell.claims.releaseRecord(record))
  }
  return outcome
}

/** Proposes a record after storing and claiming its blocks. */
export async function claimAndPropose(
  state: RefsState,
  record: RefRecord,
  added: RefUpdateOptions['added'],
  replicaChange?: ReplicaChange
): Promise<ActionOf<'ref-updated'>> {
  const { shell } = state
  const refusal = refusalOf(shell.core.refs.table, record)
  if (refusal !== undefined) throw refusal
  const best = bestRef(shell.core.refs, record.id)
  const last = replicaChange === undefined ? best : await replicaChange.onProposal(record, best)
  await shell.claims.claimProposal(record, last, added)
  return await ask<'ref-updated'>(state, { type: 'ref-propose', record })
}

/** @param proposal an undecided one, which this node only sends again */
export async function renewRef(
  state: RefsState,
  { owner, name, proposal }: RefName & { proposal?: RefRecord }
): Promise<RefResult> {
  if (proposal !== undefined) {
    const { outcome } = await ask<'ref-updated'>(state, { type: 'ref-propose', record: proposal })
    return outcome.type === 'refused' ? { type: 'conflict', rivals: [proposal] } : outcome
  }
  const { shell } = state
  const { crypto } = [shell, ...shell.siblings.signers()].find(({ id }) => id === owner) ?? shell.claimer
  return await update(state, reconfigurationOf(shell.core.refs, { owner, name }, shell.core.holders), {
    crypto
  })
}

export function wantOf(owner: PeerId, name: string, request: RefRequest): RefWant {
  const { root, ifRoot, metadata, ...rest } = request
  return {
    ...rest,
    owner,
    name,
    root: root === 'same' ? 'same' : root?.bytes,
    ...(ifRoot === undefined ? {} : { ifRoot: ifRoot.bytes }),
    ...(metadata === undefined ? {} : { metadata: metadataEntries(metadata) })
  }
}
