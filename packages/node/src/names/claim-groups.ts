/** Updates of claim groups (`refs/rules/claim-groups.ts` in the core). Each is one compare-and-swap. */
import { retryConflicts } from '@cairn/blocks'
import {
  CairnError,
  encodeFields,
  facetsOf,
  groupEntryStatus,
  groupOfPin,
  type PeerId,
  resolvingForks
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { RefRecordView, RefView } from '../api/refs.ts'
import { serialQueueByKey } from '../base/serial-queue.ts'
import { isLost, type LostBlocksDeps, otherNodes } from '../blocks/lost-blocks.ts'
import {
  ENTRIES_MAX,
  encodeIndex,
  type GroupEntry,
  LOCKED_ENTRY,
  readIndex
} from '../claims/claim-group-index.ts'
import { latestPin, membersOf, withoutEntry } from '../claims/claim-group-members.ts'
import { type TreeSize, treeSize } from '../claims/tree-diff.ts'
import { rootsOfView } from '../claims/trees.ts'
import type { LockedStates } from '../shell/locks.ts'
import type { Shell } from '../shell/shell.ts'

export type ClaimGroupsDeps = LostBlocksDeps & Pick<Shell, 'refs'> & { readonly locks: LockedStates }

/** An entry whose pin has not joined after this time is dropped, ms. Joining takes at most two votes. */
const JOINING_MS_MAX = 3_600_000

/** The size of a tree that cannot be walked. */
const UNKNOWN_SIZE: TreeSize = { blocks: 0, bytes: 0 }

/** A pin that is about to join. */
export interface Joiner extends Pick<GroupEntry, 'pin' | 'after'> {
  /** The root first. */
  readonly trees: readonly CID[]
  readonly replicas: number
  /** Whether a recovery has found that it has lost blocks. */
  readonly isDamaged?: boolean
}

export interface Reconciliation {
  /** Offline nodes that are lost for good, besides those that were forgotten. */
  readonly gone?: readonly PeerId[] | undefined
  /** Any member may have lost blocks, so restoring an entry marks the group as damaged. */
  readonly afterLoss?: boolean
}

export interface ClaimGroups {
  /**
   * Claims a pin's trees, and returns the size of its root. Undefined if they are no UnixFS trees.
   * @throws NO_PROVIDER, TOO_FEW_REPLICAS, TOO_LARGE
   */
  add(group: string, joiner: Joiner): Promise<TreeSize | undefined>
  /**
   * Drops the entries that no pin or lock needs, restores those that a recovery has lost, and merges forks.
   */
  reconcile(group: string, options?: Reconciliation): Promise<void>
}

interface Change extends Reconciliation {
  readonly joiner?: Joiner
}

interface State {
  readonly shell: ClaimGroupsDeps
  /** Per group: when this node first saw each entry that is still joining, by the monotonic clock. */
  readonly joiningSinceMs: Map<string, Map<string, number>>
}

export function createClaimGroups(shell: ClaimGroupsDeps): ClaimGroups {
  const state: State = { shell, joiningSinceMs: new Map() }
  const serial = serialQueueByKey()
  const run = (group: string, change: Change) =>
    serial(group, () =>
      retryConflicts(
        () => latest(shell, group),
        (ref) => update(state, group, ref, change)
      )
    )
  return {
    add: async (group, joiner) => (await run(group, { joiner })).size,
    reconcile: async (group, options = {}) => void (await run(group, options))
  }
}

const latest = ({ refs, claimer }: ClaimGroupsDeps, name: string) =>
  refs.get({ owner: claimer.id, name }, { latest: true })

/** Every update restores lost entries first, so that it never releases a block that a member shares. */
async function update(
  state: State,
  group: string,
  ref: RefView | undefined,
  { joiner, ...options }: Change
): Promise<{ size?: TreeSize | undefined }> {
  const { shell } = state
  const stored = await storedEntries(shell, ref?.root, options.gone)
  // A new state does not wait for a fork, whose blocks may be offline.
  const forks = joiner === undefined ? (ref?.forks ?? []) : []
  const forked = await forkedEntries(shell, forks, stored, options)
  const members = await membersOf(shell, { owner: shell.claimer.id, name: group })
  const entries = await neededEntries(state, group, [...forked, ...stored], members)
  const restored = (await withoutEntry(shell, members, entries)).map((one) => joinerOf(one, options))
  const joiners = [...restored, ...(joiner ? [joiner] : [])]
  for (const one of joiners) if (!(await append(shell, entries, one))) return {}
  if (entries.length > ENTRIES_MAX) {
    throw new CairnError('TOO_LARGE', `at most ${ENTRIES_MAX} states of a backup can share their claims`, {
      hint: 'retain fewer states'
    })
  }
  const index = encodeIndex(entries)
  if (joiners.length === 0 && `${index?.root}` === `${ref?.root}` && forks.length === 0) return {}
  const hasDamagedJoiner = joiners.some(({ isDamaged }) => isDamaged)
  const { damage, resolvedForks } = facetsOf(ref?.metadata)
  const inherited = encodeFields({
    damage: (ref?.root && damage) ?? (hasDamagedJoiner ? 'unaccepted' : undefined),
    resolvedForks
  })
  const request = {
    root: index?.root,
    replicas: joiners[0]?.replicas ?? ref?.replicas,
    keep: 0,
    lifetimeMs: 0,
    ifSequence: ref?.sequence ?? 0,
    settle: true,
    metadata: forks.length === 0 ? inherited : resolvingForks(inherited, forks)
  }
  // An update that only drops entries frees space, so it may use the reserve of a full cluster.
  const isPartial = joiners.length > 0 || forked.length > 0
  const added = index && { ...index, ...(ref?.root && { before: ref.root }), isPartial, reserve: !isPartial }
  await shell.refs.set(group, request, shell.claimer, { added, claimGroup: true, hasMergedForks: true })
  return { size: entries.at(-1)?.size }
}

/** The entries that only forks have. A listing of the pins could miss some of them. */
async function forkedEntries(
  shell: ClaimGroupsDeps,
  forks: readonly RefRecordView[],
  stored: readonly GroupEntry[],
  { gone }: Reconciliation
): Promise<GroupEntry[]> {
  const idOf = ({ pin, after, tree }: GroupEntry) => `${pin} ${after} ${tree}`
  const entries = new Map<string, GroupEntry>()
  for (const { root } of forks)
    for (const entry of await storedEntries(shell, root, gone)) entries.set(idOf(entry), entry)
  for (const entry of stored) entries.delete(idOf(entry))
  return [...entries.values()]
}

/** An index that is lost for good counts as empty, and is rebuilt from the pins. */
export async function storedEntries(
  shell: LostBlocksDeps,
  root: CID | undefined,
  gone?: readonly PeerId[]
): Promise<GroupEntry[]> {
  let reading = root
  const get = (cid: CID) => {
    reading = cid
    return shell.reads.get(cid)
  }
  try {
    return root === undefined ? [] : await readIndex(root, get)
  } catch (error) {
    if (reading !== undefined && (await isLost(shell, reading, error, gone))) return []
    throw error
  }
}

async function neededEntries(
  { shell, joiningSinceMs }: State,
  group: string,
  entries: readonly GroupEntry[],
  members: readonly RefRecordView[]
): Promise<GroupEntry[]> {
  const listed = new Set(members.map(({ name }) => name))
  const limitMs = Math.min(JOINING_MS_MAX, shell.core.config.uploadIdleMs)
  const joining = new Map<string, number>()
  const isNeeded = async ({ pin: name, after }: GroupEntry): Promise<boolean> => {
    if (name === LOCKED_ENTRY) return false
    const pin = await latestPin(shell, { owner: shell.claimer.id, name })
    if (pin === 'unknown') return true
    const status = groupEntryStatus({ group, after }, pin && { ...pin, group: groupOfPin(pin) })
    if (status !== 'joining') return status === 'member'
    const key = `${name} ${after}`
    const sinceMs = joiningSinceMs.get(group)?.get(key) ?? performance.now()
    joining.set(key, sinceMs)
    // An offline node may have the pin, or be about to create it.
    return performance.now() - sinceMs < limitMs || otherNodes(shell).offline.length > 0
  }
  const needed: GroupEntry[] = []
  for (const entry of entries) if (listed.has(entry.pin) || (await isNeeded(entry))) needed.push(entry)
  if (joining.size === 0) joiningSinceMs.delete(group)
  else joiningSinceMs.set(group, joining)
  return withLockedEntries(entries, needed, (tree) => shell.locks.isLocked(group, tree))
}

/** A locked state keeps its claims when its pin is removed, so it is repaired and counted like any other. */
function withLockedEntries(
  entries: readonly GroupEntry[],
  needed: readonly GroupEntry[],
  isLocked: (tree: CID) => boolean
): GroupEntry[] {
  const [isNeeded, trees] = [new Set(needed), new Set(needed.map(({ tree }) => `${tree}`))]
  return entries.flatMap((entry) => {
    if (isNeeded.has(entry)) return [entry]
    if (trees.has(`${entry.tree}`) || !isLocked(entry.tree)) return []
    trees.add(`${entry.tree}`)
    return [{ ...entry, pin: LOCKED_ENTRY, after: 0 }]
  })
}

function joinerOf(member: RefRecordView, { afterLoss = false }: Reconciliation): Joiner {
  const { name, sequence, replicas, metadata } = member
  const isDamaged = afterLoss || facetsOf(metadata).isDamaged
  return { pin: name, after: sequence - 1, trees: rootsOfView(member), replicas, isDamaged }
}

/** Adds the entries of a pin, that of its root last. Returns false if a tree is no UnixFS tree. */
async function append(shell: ClaimGroupsDeps, entries: GroupEntry[], joiner: Joiner): Promise<boolean> {
  const { pin, after, trees, isDamaged } = joiner
  const get = (cid: CID) => shell.reads.get(cid)
  const newest = entries.findLast(({ size }) => size.blocks > 0)
  for (const tree of trees.toReversed()) {
    if (isDamaged === true) {
      entries.push({ pin, after, tree, size: UNKNOWN_SIZE })
      continue
    }
    const same = entries.find((entry) => entry.size.blocks > 0 && entry.tree.equals(tree))
    const base = same ?? (tree === trees[0] ? newest : undefined)
    // The newest tree may have lost blocks that the new one does not need.
    const size = await treeSize(get, tree, base).catch((error: unknown) => {
      if (base === undefined || !CairnError.is(error, 'NO_PROVIDER')) throw error
      return treeSize(get, tree)
    })
    if (size === undefined) return false
    // The new entry is released no sooner than an earlier one of the same pin and tree.
    const replaced = entries.findIndex(
      (one) => one.pin === pin && one.after <= after && one.tree.equals(tree)
    )
    if (replaced >= 0) entries.splice(replaced, 1)
    entries.push({ pin, after, tree, size })
  }
  return true
}
