/**
 * Merge of a pin's fork. A pin is updated without a quorum if need be, so any partition can fork it. Both
 * sides have the same root, and only their terms can differ. An unresolved fork would retain that root for
 * ever, although nothing lists it.
 */
import { omitUndefined } from '@cairn/core'
import type { RefRecordView } from '../api/refs.ts'
import { pinOf } from '../claims/pin-record.ts'
import { type ForkPinDeps, pinForkState } from './fork-pins.ts'
import { createPins } from './pins.ts'

/** Adds to the current state of a pin whatever its fork has asked for. The fork can then be resolved. */
export async function mergePinFork(
  shell: ForkPinDeps,
  current: RefRecordView,
  fork: RefRecordView
): Promise<void> {
  const [ours, theirs] = [pinOf(current), pinOf(fork)]
  if (theirs === undefined) return
  const { root, name } = theirs
  if (ours === undefined) {
    // A removal ends the pin that it has seen. One that the other side has made anew is retained for a while.
    if (current.metadata.created !== fork.metadata.created)
      await pinForkState(shell, { ...fork, root: root.bytes })
    return
  }
  const replicas = Math.max(ours.replicas, theirs.replicas)
  const lifetimeMs = longerLifetime(ours.lifetimeMs, theirs.lifetimeMs)
  if (replicas !== ours.replicas || lifetimeMs !== ours.lifetimeMs)
    await createPins(shell).pinStored(root, omitUndefined({ name, replicas, lifetimeMs, mustExist: true }))
}

/** 0 stands for ever. */
function longerLifetime(a: number, b: number): number {
  return a === 0 || b === 0 ? 0 : Math.max(a, b)
}
