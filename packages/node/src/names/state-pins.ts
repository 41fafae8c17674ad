/**
 * Backup states as members of claim groups. A new state joins its backup's group at once. A periodic review
 * converts the states that have claims of their own: those of older Cairn versions, and those saved without a
 * quorum. Each step is safe to interrupt: the group claims, then the pin joins, then its own claims end.
 */

import { HIDDEN_PREFIX, hideName, openLabel } from '@cairn/blocks'
import {
  BACKUP_STATE_LABEL,
  CairnError,
  claimGroupName,
  claimsInGroup,
  facetsOf,
  groupOfPin,
  hasOnlyGroupClaims,
  haveSameFields,
  internalRefKind,
  isAutomaticPin,
  LISTING_KEYS,
  recordType,
  toRefName,
  withoutFields
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Pin, PinRequest } from '../api/node.ts'
import type { RefRecordView } from '../api/refs.ts'
import { asCairnError } from '../base/errors.ts'
import { otherNodes } from '../blocks/lost-blocks.ts'
import { pinOf } from '../claims/pin-record.ts'
import { rootsOfView } from '../claims/trees.ts'
import { background } from '../shell/background.ts'
import type { Shell } from '../shell/shell.ts'
import { storedStatesOf } from './own-refs.ts'
import type { LocatedPin } from './pin-lookup.ts'
import { change, leaveGroup, type PinsState } from './pin-updates.ts'

type StatePinsDeps = Pick<Shell, 'claimer' | 'secrets' | 'core' | 'refs' | 'claims'>

/** Creates or changes a pin as a member of a group. Undefined if it must have claims of its own instead. */
export async function joinGroup(
  state: PinsState,
  root: CID,
  request: PinRequest & { name: string }
): Promise<Pin | undefined> {
  const { shell } = state
  if ((request.lifetimeMs ?? 0) > 0) return undefined
  try {
    const backup = await backupOf(shell, { root, name: request.name }, () => listRefs(shell))
    const joined =
      backup === undefined ? undefined : await join(state, root, { ...request, backup, isPut: true })
    if (joined !== undefined) background(shell, endReplacedClaims(shell, joined.name))
    return joined?.pin
  } catch (error) {
    if (!CairnError.is(error)) throw error
    shell.log('warn', `the backup state ${root} claims all its blocks for now: ${error.message}`)
    return undefined
  }
}

/**
 * The backup whose state a pin is, as its ref is named. If this node cannot decrypt the label, it is the
 * encrypted name that has, or recently had, the same root. A wrong answer only makes claims less shared.
 */
async function backupOf(
  shell: StatePinsDeps,
  { root, name: label = '' }: Pick<Pin, 'root' | 'name'>,
  list: () => Promise<readonly RefRecordView[]>
): Promise<string | undefined> {
  if (!label.startsWith(HIDDEN_PREFIX)) return BACKUP_STATE_LABEL.exec(label)?.[1]
  for (const secret of await shell.secrets()) {
    const opened = await openLabel(secret, root, label)
    if (opened === label) continue
    const name = BACKUP_STATE_LABEL.exec(opened)?.[1]
    return name && (await hideName(secret, toRefName(name)))
  }
  const names = (await list()).filter(({ name }) => name.startsWith(HIDDEN_PREFIX))
  return names.find((ref) => [ref, ...ref.history].some((one) => root.equals(one.root)))?.name
}

/** Whether Cairn ends this pin by itself. If its label cannot be decrypted, a matching name counts as yes. */
export async function isAutomatic(shell: StatePinsDeps, { pin, group }: LocatedPin): Promise<boolean> {
  if (group !== undefined || isAutomaticPin(pin)) return true
  if (!pin.name?.startsWith(HIDDEN_PREFIX)) return false
  for (const secret of await shell.secrets()) {
    const name = await openLabel(secret, pin.root, pin.name)
    if (name !== pin.name) return isAutomaticPin({ ...pin, name })
  }
  return (await backupOf(shell, pin, () => listRefs(shell))) !== undefined
}

interface Joining extends PinRequest {
  backup: string
  /** False for the conversion of an existing state. */
  isPut?: boolean
}

/** Returns the pin and the name of its ref, unless it cannot be a member. */
async function join(
  state: PinsState,
  root: CID,
  { backup, isPut = false, mustExist = false, ...request }: Joining
): Promise<{ pin: Pin; name: string } | undefined> {
  const { shell, groups } = state
  let refName = ''
  const joined = await change<undefined>(state, { root, name: request.name }, async (now, name) => {
    refName = name
    const known = now && pinOf(now)
    const live = known && now
    const { replicas = known?.replicas ?? shell.network.replicas, lifetimeMs = known?.lifetimeMs ?? 0 } =
      request
    if (lifetimeMs > 0 || (live === undefined ? mustExist : facetsOf(live.metadata).isDamaged))
      return undefined
    const group = claimGroupName(backup, replicas, shell.crypto.sha256)
    const claims = claimsInGroup(now, group)
    // The entries of a member cover its trees, unless an upload has added a digest record. A put does not
    // rely on them, because the member may have been removed elsewhere.
    const isCovered = !isPut && known !== undefined && haveSameFields(live?.metadata ?? {}, claims, 'uploads')
    const trees = live === undefined ? [root] : rootsOfView(live)
    const size = isCovered
      ? known
      : await groups.add(group, { pin: name, after: now?.sequence ?? 0, trees, replicas })
    if (size === undefined) return undefined
    const { blocks, bytes } = size
    const created = { root, upload: '', name: request.name, blocks, bytes, createdMs: Date.now() }
    const pin = { ...(known ?? created), owner: shell.claimer.id, replicas, lifetimeMs }
    return { pin, digests: facetsOf(live?.metadata).digests, claims, isJoining: true, isPut }
  })
  return joined && { pin: joined, name: refName }
}

/** Ends the claims that a member had before it joined, and then removes their fields from its ref. */
async function endReplacedClaims({ refs, claims, claimer }: StatePinsDeps, name: string): Promise<void> {
  const id = { owner: claimer.id, name }
  const ref = refs.local(id) // the record that `releaseReplaced` acts on
  const group = groupOfPin(ref)
  if (ref === undefined || group === undefined || hasOnlyGroupClaims(ref.metadata)) return
  await claims.releaseReplaced(id)
  const metadata = withoutFields(ref.metadata, 'pastUploads', 'hasOwnClaims')
  await refs.set(
    name,
    { root: 'same', metadata, ifSequence: ref.sequence, settle: true, anew: true },
    claimer
  )
}

/** Without a shared key, the other refs are those of strangers. */
const listRefs = ({ refs, claimer }: StatePinsDeps, keys: readonly string[] = [LISTING_KEYS.names]) =>
  refs.list(claimer.shared ? undefined : claimer.id, { keys })

/** The names, the claim groups among them, and every pin that is or may become a member. */
const REVIEWED_KEYS = [
  LISTING_KEYS.names,
  LISTING_KEYS.groupedPins,
  LISTING_KEYS.automaticPins,
  LISTING_KEYS.encryptedPins
]

/**
 * Returns a task that makes the review at most once per interval. Of the nodes that share a key, the first
 * does it.
 */
export function createStateReview(
  state: PinsState,
  siblings: () => readonly PinsState[],
  intervalMs: number
): () => Promise<void> {
  const { shell } = state
  let nextMs = 0
  return async () => {
    if (performance.now() < nextMs) return
    if (shell.claimer.shared && otherNodes(shell).online.some((peer) => peer < shell.id)) return
    nextMs = Number.POSITIVE_INFINITY
    try {
      await review(state)
      for (const sibling of siblings()) await removeUnusedGroups(sibling)
    } finally {
      nextMs = performance.now() + intervalMs
    }
  }
}

/**
 * A lost machine no longer reviews its states, and no removal of a state reaches a group that has no member
 * left.
 */
async function removeUnusedGroups(sibling: PinsState): Promise<void> {
  const refs = await storedStatesOf(sibling.shell, [sibling.shell.claimer.id])
  const used = new Set(refs.map(groupOfPin))
  for (const { name } of refs)
    if (internalRefKind(name) === 'claim-group' && !used.has(name)) await leaveGroup(sibling, name)
}

async function review(state: PinsState): Promise<void> {
  const { shell } = state
  const all = shell.claimer.shared
    ? await listRefs(shell, REVIEWED_KEYS)
    : await shell.refs.stored([shell.claimer.id], REVIEWED_KEYS)
  const refs = all.filter(({ owner }) => owner === shell.claimer.id)
  const attempt = (what: string, work: Promise<void>) =>
    work.catch((error: unknown) => {
      shell.usable()
      shell.log('warn', `${what}, and will be tried again: ${asCairnError(error).message}`)
    })
  const groups = refs.flatMap((ref) =>
    recordType(ref) === 'claim-group' ? ref.name : (groupOfPin(ref) ?? [])
  )
  for (const group of new Set(groups))
    await attempt('the states of a backup were not checked', state.groups.reconcile(group))
  const convert = async ({ root, name }: Pin): Promise<void> => {
    const backup = await backupOf(shell, { root, name }, async () => all)
    if (backup === undefined || name === undefined) return
    const joined = await state.serial(`${root}`, () => join(state, root, { name, backup, mustExist: true }))
    if (joined !== undefined) await endReplacedClaims(shell, joined.name)
  }
  const withOwnClaims = refs.filter(({ metadata }) => !hasOnlyGroupClaims(metadata))
  const pins = withOwnClaims.flatMap((ref) => pinOf(ref) ?? [])
  // Oldest first, so that each is compared with its predecessor.
  for (const pin of pins
    .filter(({ lifetimeMs }) => lifetimeMs === 0)
    .sort((a, b) => a.createdMs - b.createdMs))
    await attempt(`the backup state ${pin.root} was not converted`, convert(pin))
}
