/**
 * Merge of a pin's fork. A pin is updated without a quorum if need be, so any partition can fork it. Both
 * sides have the same root, and only their titles and terms can differ. An unresolved fork would retain that
 * root for ever, although nothing lists it.
 */
import {
  claimsAfterFork,
  claimsAnew,
  decodePin,
  encodeFields,
  facetsOf,
  groupOfPin,
  hasReplacedUploadOf,
  haveSameFields,
  isRemovedByFork,
  isUnseenPut,
  mergePuts,
  omitUndefined,
  putsOf,
  withClaimsOfForks,
  withFields
} from '@cairn/core'
import type { Pin } from '../api/node.ts'
import type { RefRecordView, RefView } from '../api/refs.ts'
import { pinOf } from '../claims/pin-record.ts'
import { type ForkPinDeps, pinDiscardedFork } from './fork-pins.ts'
import { withLossScan } from './loss-scan.ts'
import { change, createPinsState, leaveGroup } from './pin-updates.ts'
import { createPins } from './pins.ts'

/** Removes a pin whose current record only repeats what the other side has removed. */
export async function applyForkedRemoval(shell: ForkPinDeps, current: RefView | undefined): Promise<void> {
  if (current === undefined || !isRemovedByFork(current, current.forks)) return
  const { name, sequence } = current
  await shell.refs.set(name, { root: undefined, ifSequence: sequence, settle: true }, shell.claimer)
  await leaveGroup(createPinsState(shell), groupOfPin(current))
}

/** Adds to the current state of a pin whatever its fork has asked for. The fork can then be resolved. */
export async function mergePinFork(shell: ForkPinDeps, current: RefView, fork: RefRecordView): Promise<void> {
  const [ours, theirs] = [pinOf(current), pinOf(fork)]
  if (theirs === undefined) return
  const { root, name } = theirs
  if (name !== decodePin(current)?.title) return await addSeparately(shell, theirs, fork)
  if (ours === undefined) {
    // Without a list of puts, a pin of another age may be older or newer, and is retained for a while.
    if (decodePin(fork)?.puts === undefined && !haveSameFields(current.metadata, fork.metadata, 'createdMs'))
      await pinDiscardedFork(shell, { ...fork, root: root.bytes })
    else if (isUnseenPut(fork, [current, ...current.forks])) await addSeparately(shell, theirs, fork)
    return
  }
  const replicas = Math.max(ours.replicas, theirs.replicas)
  const lifetimeMs = longerLifetime(ours.lifetimeMs, theirs.lifetimeMs)
  // The other side may have replaced the claims that a repeated record still lists.
  const hasStaleClaims =
    hasReplacedUploadOf(fork, current) ||
    (decodePin(current)?.isRestated === true && !haveSameFields(fork.metadata, current.metadata, 'uploads'))
  if (replicas !== ours.replicas || lifetimeMs !== ours.lifetimeMs || hasStaleClaims)
    await createPins(shell).pinStored(root, omitUndefined({ name, replicas, lifetimeMs, mustExist: true }))
}

/** The metadata of a pin that has merged these forks. Its removal then ends their puts and claims too. */
export function withPutsOfForks(pin: RefRecordView, forks: readonly RefRecordView[]) {
  return withFields(withClaimsOfForks(pin.metadata, forks), {
    puts: mergePuts([pin, ...forks].flatMap(putsOf))
  })
}

/** Each title is a pin of its own, which neither the terms nor the removal of another may affect. */
async function addSeparately(shell: ForkPinDeps, pin: Pin, fork: RefRecordView): Promise<void> {
  await withLossScan(shell, {}, async (scan) => {
    await change(createPinsState(shell), pin, async (now, name) => {
      if (now?.root !== undefined) return undefined
      await scan.add([pin.root])
      const damage = scan.count() === 0 ? {} : encodeFields({ damage: 'unaccepted' })
      const claims = name === fork.name ? claimsAfterFork(now, fork) : claimsAnew(now)
      return { pin, digests: facetsOf(fork.metadata).digests, claims: { ...claims, ...damage } }
    })
  })
}

/** 0 stands for ever. */
function longerLifetime(a: number, b: number): number {
  return a === 0 || b === 0 ? 0 : Math.max(a, b)
}
