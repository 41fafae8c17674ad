/** Updates of a pin's ref, by compare-and-swap. */

import { recordCids } from '@cairn/blocks'
import {
  asAdoption,
  CairnError,
  decodePin,
  encodeFields,
  facetsOf,
  groupOfPin,
  hasOwnClaims,
  hasPastClaims,
  isClaimingAnew,
  knownEntry,
  mergePuts,
  metadataByKey,
  omitUndefined,
  onlyFields,
  putsOf,
  refId,
  restating,
  unfinishedPin,
  withFields,
  withPastUploads
} from '@cairn/core'
import type { OnWork, Pin } from '../api/node.ts'
import type { RefRecordView, RefRequest } from '../api/refs.ts'
import { asCairnError } from '../base/errors.ts'
import { serialQueueByKey } from '../base/serial-queue.ts'
import type { CopyCheckDeps } from '../claims/copy-check.ts'
import { DIGESTS_MAX, metadataOf } from '../claims/pin-record.ts'
import { uploadStored } from '../claims/stored-uploads.ts'
import type { TreeClaimsDeps } from '../claims/tree-claims.ts'
import { background } from '../shell/background.ts'
import type { Shell } from '../shell/shell.ts'
import { type ClaimGroups, type ClaimGroupsDeps, createClaimGroups } from './claim-groups.ts'
import { type PinLocation, type PinLocations, pinLocations } from './pin-lookup.ts'

export type PinUpdatesDeps = CopyCheckDeps &
  ClaimGroupsDeps &
  TreeClaimsDeps &
  Pick<
    Shell,
    | 'id'
    | 'network'
    | 'crypto'
    | 'claimer'
    | 'secrets'
    | 'core'
    | 'store'
    | 'transport'
    | 'uploads'
    | 'reads'
    | 'refs'
    | 'trusted'
    | 'during'
    | 'usable'
    | 'nameOf'
    | 'log'
  >

/** Attempts at a compare-and-swap. */
const TRIES_MAX = 5

export interface PinsState {
  shell: PinUpdatesDeps
  locations: PinLocations
  groups: ClaimGroups
  /** Serializes local changes of one pin. `change` detects concurrent changes by other nodes. */
  serial: ReturnType<typeof serialQueueByKey>
}

export function createPinsState(shell: PinUpdatesDeps): PinsState {
  return {
    shell,
    locations: pinLocations(shell),
    groups: createClaimGroups(shell),
    serial: serialQueueByKey()
  }
}

/** A pin's next state, with the metadata that identifies its claims. */
export interface Next {
  pin: Pin
  digests: readonly string[] | undefined
  claims: Record<string, string>
  /** The pin joins a claim group, which is safe only by compare-and-swap. Its caller ends replaced claims. */
  isJoining?: boolean
  /** The user has requested the pin again, so no earlier or concurrent removal may end it. */
  isPut?: boolean
}

/**
 * Applies `next` to a pin's current state by compare-and-swap, and retries after a conflict.
 * @param next returns the pin, or undefined, to leave it unchanged
 */
export async function change<Unchanged extends Pin | undefined>(
  state: PinsState,
  { root, name: label }: Pick<Pin, 'root' | 'name'>,
  next: (now: RefRecordView | undefined, name: string) => Promise<Next | Unchanged>
): Promise<Pin | Unchanged> {
  const { shell, locations } = state
  /** The uploads of attempts that have lost. */
  const unused: string[] = []
  for (let tries = 1; ; tries++) {
    const { name, now, first } = await locations.at(root, label)
    const result = await next(now, name)
    if (!isNext(result)) return result
    let upload: string | undefined
    try {
      if (first !== undefined) await flagSiblings(shell, first)
      result.claims = withPastUploads(result.claims, unused)
      upload = await freshUpload(shell, { name, now }, result)
      if (upload !== undefined) {
        result.claims = asAdoption(result.claims, upload)
        unused.push(upload)
      }
      const request = { ...requestOf(shell, result, now), anew: true }
      if (result.isJoining) await shell.refs.set(name, { ...request, settle: true }, shell.claimer)
      else await setPinRef(shell, name, request)
    } catch (error) {
      if (CairnError.is(error, 'REF_STALE') && tries < TRIES_MAX) continue
      if (upload !== undefined && !mayBeProposed(shell, { name, now })) {
        const roots = treesOf(result).map(({ bytes }) => bytes)
        background(shell, shell.claims.releaseUnused({ id: upload, roots, replicas: result.pin.replicas }))
      }
      throw error
    }
    if (!result.isJoining && hasPastClaims(result.claims)) {
      background(shell, shell.claims.releaseReplaced({ owner: shell.claimer.id, name }))
    }
    const before = groupOfPin(now)
    if (before !== groupOfPin({ ...result.pin, metadata: result.claims })) await leaveGroup(state, before)
    return result.pin
  }
}

/**
 * Makes the new claims of a pin as an upload, so that they can be pooled and the pin dropped. Undefined if
 * the pin claims under the id of its ref. It must if that has claims already, its own or those on a fork, and
 * if it is a sibling's, because an upload has this node's key.
 */
async function freshUpload(
  shell: PinUpdatesDeps,
  { name, now }: PinLocation,
  next: Next
): Promise<string | undefined> {
  const { pin, claims } = next
  const isOfSibling = !shell.claimer.shared && shell.claimer.id !== shell.id
  if (isOfSibling || !isClaimingAnew(claims) || hasOwnClaims(now)) return undefined
  if (entryOf(shell, name)?.forks.length) return undefined
  const isDamaged =
    facetsOf(claims).isDamaged || (now?.root !== undefined && facetsOf(now.metadata).isDamaged)
  return await uploadStored(shell, { roots: treesOf(next), replicas: pin.replicas, isDamaged })
}

/** Whether a record may follow `now`. A node enters its own proposal before it sends it. */
function mayBeProposed(shell: PinUpdatesDeps, { name, now }: PinLocation): boolean {
  const { best, rivals = [], forks = [] } = entryOf(shell, name) ?? {}
  return best?.record.hash !== now?.hash || rivals.length + forks.length > 0
}

const entryOf = ({ core, claimer, crypto }: PinUpdatesDeps, name: string) =>
  knownEntry(core.refs, refId({ owner: claimer.id, name }, crypto.sha256))

const treesOf = ({ pin, digests = [] }: Next) => [pin.root, ...recordCids(digests)]

const isNext = (result: Next | Pin | undefined): result is Next => result !== undefined && 'pin' in result

/**
 * Finishes an earlier attempt to create this pin, if this node knows one. Otherwise a recovery by the next
 * attempt would replace its record, and nothing would list the claims of its upload any more.
 * @throws TOO_FEW_REPLICAS
 */
export async function finishEarlierAttempt(
  { shell, locations }: PinsState,
  pin: Pick<Pin, 'root' | 'name'>
): Promise<void> {
  const { core, crypto, claimer, refs } = shell
  for (const name of locations.namesOf(pin.root, pin.name)) {
    const ref = { owner: claimer.id, name }
    const id = refId(ref, crypto.sha256)
    const pendingProposal = () => {
      const entry = knownEntry(core.refs, id)
      return entry && unfinishedPin(entry)
    }
    if (pendingProposal() === undefined) continue
    await refs.reconfigure(ref)
    const proposal = pendingProposal()
    if (proposal !== undefined) {
      const { replicas, lifetimeMs, keep } = proposal
      const metadata = metadataByKey(proposal.metadata)
      await refs.set(name, { root: pin.root, replicas, lifetimeMs, keep, metadata, recover: true }, claimer)
    }
  }
}

/** Drops the entries of a former member. If that fails, the next review does it. */
export async function leaveGroup({ shell, groups }: PinsState, group: string | undefined): Promise<void> {
  if (group === undefined) return
  await groups.reconcile(group).catch((error: unknown) => {
    shell.log('warn', `the space of a backup state is freed later: ${asCairnError(error).message}`)
  })
}

/** Flags the first pin as having siblings, before one is created. That must not undo its removal. */
async function flagSiblings(shell: PinUpdatesDeps, first: RefRecordView): Promise<void> {
  const { name, root, replicas, lifetimeMs, sequence } = first
  const metadata = withFields(first.metadata, { hasSiblings: true })
  const options = { root, replicas, lifetimeMs, keep: DIGESTS_MAX, anew: true }
  await setPinRef(shell, name, {
    ...options,
    metadata,
    ifSequence: sequence,
    recoveryMetadata: restating(first, metadata)
  })
}

export function requestOf(
  { refs }: Pick<Shell, 'refs'>,
  next: Next,
  now: RefRecordView | undefined
): RefRequest {
  const { pin, digests, claims, isPut = false } = next
  const sequence = now?.sequence ?? 0
  const { root, replicas, lifetimeMs } = pin
  const hasSiblings = decodePin(now)?.hasSiblings
  const damage = now?.root === undefined ? {} : onlyFields(now.metadata, 'damage', 'acceptedLosses')
  const isNewPut = isPut || now?.root === undefined
  const added = isNewPut ? [{ sequence: sequence + 1, id: refs.newPutId() }] : []
  const metadata = {
    ...metadataOf(pin, digests),
    ...claims,
    ...encodeFields({ hasSiblings }),
    ...damage,
    ...encodeFields({ puts: mergePuts([...added, ...putsOf(now)]) })
  }
  return { root, replicas, lifetimeMs, keep: DIGESTS_MAX, metadata, ifSequence: sequence }
}

interface PinRefRequest extends RefRequest {
  /** Replaces the metadata if the update has no quorum. */
  recoveryMetadata?: Record<string, string>
}

/** Updates a pin's ref. All its records point to the same root, so superseding one loses nothing. */
export async function setPinRef(
  shell: Pick<Shell, 'refs' | 'claimer'>,
  name: string,
  { ifSequence, recoveryMetadata, ...options }: PinRefRequest,
  onProgress?: OnWork
): Promise<void> {
  const { refs, claimer } = shell
  const details = { ...options, settle: true }
  try {
    await refs.set(name, ifSequence === undefined ? details : { ...details, ifSequence }, claimer, {
      onProgress
    })
  } catch (error) {
    if (!CairnError.is(error, 'TOO_FEW_REPLICAS') && !CairnError.is(error, 'REF_CONFLICT')) throw error
    const recovery = { ...details, ...omitUndefined({ metadata: recoveryMetadata }), recover: true }
    await refs.set(name, recovery, claimer, { onProgress })
  }
}
