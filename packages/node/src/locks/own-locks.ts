/** The owner's side of locks: finds the states of the user's backups, and signs the locks that are due. */
import { openLabel, parseStateTitle } from '@cairn/blocks'
import {
  claimGroupHash,
  groupOfPin,
  LISTING_KEYS,
  type Lock,
  type LockedState,
  latestPresentMs,
  lockCandidates,
  newestLock,
  nextSerial,
  type OwnState,
  openChains,
  type PeerId,
  signLock
} from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { RefRecordView } from '../api/refs.ts'
import { pinOf } from '../claims/pin-record.ts'
import { hasCopies, type StateCopiesDeps } from '../claims/state-copies.ts'
import type { Claimer } from '../home/claim-signer.ts'
import { ownRefs, storedStatesOf } from '../names/own-refs.ts'
import { type OwnKeysDeps, ownKey, ownKeyIds } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import type { LockState } from './state.ts'

type OwnLocksDeps = OwnKeysDeps &
  StateCopiesDeps &
  Pick<Shell, 'id' | 'core' | 'refs' | 'network' | 'secrets'>

/** With this many copies, a state survives the loss of this machine. */
const SURVIVING_COPIES = 2
/** A state that is dated further ahead was saved with a wrong clock, and is not the newest. */
const AHEAD_MS_MAX = 86_400_000

/** Signs and stores the locks that are due, and yields each. */
export async function* lockOwnStates(shell: OwnLocksDeps, state: LockState): AsyncGenerator<Lock, void> {
  const keys = ownKeyIds(shell)
  const ownChains = () => [...state.table().chains.values()].filter(({ owner }) => keys.includes(owner))
  const nowMs = Math.max(Date.now(), latestPresentMs(state.table()) ?? 0)
  const statesOf = await statesAmong(shell, await storedStatesOf(shell, keys), nowMs)
  for (const backup of new Set([...statesOf.keys(), ...openChains(ownChains()).map((one) => one.backup)])) {
    const chains = () => ownChains().filter((chain) => chain.backup === backup)
    const add = async (owner: PeerId, locked: LockedState | undefined): Promise<Lock> => {
      const siblings = keys.filter((id) => id !== owner)
      const body = { owner, backup, serial: nextSerial(Date.now(), chains()), siblings, state: locked }
      const lock = signLock(body, shell.network.id, (ownKey(shell, owner) as Claimer).crypto)
      await state.learn([lock])
      return lock
    }
    const states = statesOf.get(backup) ?? []
    const [latest] = openChains(chains())
    const candidates = lockCandidates(state.table(), { states, chains: chains(), keys })
    const next = await firstSurvivor(shell, candidates, latest && newestLock(latest).lock.state)
    if (next !== undefined) {
      const { owner, ...locked } = next
      yield await add(owner, locked)
    }
    // A lock without a state ends the chain of a removed backup, and that of a machine that was replaced.
    const isRemoved = states.length === 0 && !(await isListed(shell, backup))
    for (const { owner } of openChains(chains()).slice(isRemoved ? 0 : 1)) yield await add(owner, undefined)
  }
}

/** A new machine may know a chain before it stores the pins of its siblings. */
async function isListed(shell: OwnLocksDeps, backup: string): Promise<boolean> {
  const states = await ownRefs(shell, shell.siblings.signers(), [LISTING_KEYS.groupedPins])
  const groups = states.flatMap((ref) => groupOfPin(ref) ?? [])
  return groups.some((group) => claimGroupHash(group) === backup)
}

/** Only the blocks that differ from the last locked state are counted. */
async function firstSurvivor(
  shell: OwnLocksDeps,
  candidates: readonly OwnState[],
  base: LockedState | undefined
): Promise<OwnState | undefined> {
  for (const candidate of candidates) {
    const { replicas } = candidate
    const trees = { root: CID.decode(candidate.root), base: base && CID.decode(base.root) }
    const needed = Math.min(SURVIVING_COPIES, replicas)
    if (await hasCopies(shell, trees, { replicas, needed, waits: true, isLossAccepted: () => false }))
      return candidate
  }
  return undefined
}

/**
 * The states of each backup, newest first. A pin that has no claim group yet gets one within minutes, once
 * its backup has a quorum.
 */
async function statesAmong(
  shell: OwnLocksDeps,
  refs: readonly RefRecordView[],
  nowMs: number
): Promise<Map<string, OwnState[]>> {
  const secrets = await shell.secrets()
  const dated: { backup: string; atMs: number; state: OwnState }[] = []
  for (const ref of refs) {
    const [pin, group] = [pinOf(ref), groupOfPin(ref)]
    if (pin?.name === undefined || group === undefined) continue
    const { root, name: title, bytes, replicas, createdMs } = pin
    let opened = title
    for (const secret of secrets) opened = await openLabel(secret, root, opened)
    // The pin of a rewritten or restored state is younger than its title.
    const titledMs = parseStateTitle(opened)?.atMs ?? createdMs
    const atMs = titledMs > nowMs + AHEAD_MS_MAX ? 0 : titledMs
    const state = { owner: ref.owner, root: root.bytes, title, bytes, replicas }
    dated.push({ backup: claimGroupHash(group), atMs, state })
  }
  dated.sort((a, b) => b.atMs - a.atMs)
  const grouped = Map.groupBy(dated, ({ backup }) => backup)
  return new Map([...grouped].map(([backup, states]) => [backup, states.map(({ state }) => state)]))
}
