/**
 * Plans that say which blocks a name must claim or release. A claim is a signed reference that protects a
 * block from garbage collection; a plan lists whole trees, which the node walks to sign or end their claims.
 * New trees are claimed before the vote and old ones released after the commit, so a name never points to
 * unprotected blocks. A node logs the roots that it claims, so a proposal that loses leaks nothing.
 */
import type { BlockKey, PeerId } from '../../base/block.ts'
import { equalBytes } from '../../base/bytes.ts'
import { claimGroupOf } from './claim-groups.ts'
import { collectionHorizon, isAboveHorizon } from './horizon.ts'
import { facetsOf, recordType } from './meaning.ts'
import { adoptedUploads, UPLOAD_TOMBSTONE_SEQUENCE } from './pin-claims.ts'
import type { RefRecord } from './record.ts'
import { claimSequence, hasReusableClaims, keptRoots, toClaim, toEnd } from './retention.ts'

/** Logged roots of a name that are read at a time: some minutes of a busy bucket's commits. */
export const LOGGED_ROOTS_MAX = 65_536

/** The signer of names' claims on one node. */
export interface NameClaimer {
  readonly self: PeerId
  /** The id of the key that signs. */
  readonly id: PeerId
  /** Whether all nodes sign with this key, so that each can end another's claims. */
  readonly shared: boolean
  /** Parses a CID into bytes. Undefined for invalid text. */
  parseCid(text: string): Uint8Array | undefined
}

/** One claim on each block of the trees `roots` that is in none of the trees `except`. */
export interface TreeClaims {
  readonly kind: 'ref' | 'upload'
  /** The id of the ref, or of the upload, that claims. */
  readonly id: string
  readonly sequence: number
  readonly live: boolean
  readonly replicas: number
  readonly roots: readonly Uint8Array[]
  readonly except: readonly Uint8Array[]
  /** Former fallbacks, which are walked even if their roots have tombstones. */
  readonly unfinished?: readonly Uint8Array[]
  /** Further blocks whose claims end, without their links. */
  readonly blocks?: readonly BlockKey[]
  /** A root that is released later, and whose blocks may therefore be left until then. */
  readonly next?: Uint8Array | undefined
}

/** A root that this node has claimed, and whose claims may not have ended yet. */
export interface LoggedRoot {
  readonly root: Uint8Array
  readonly sequence: number
  readonly replicas: number
}

/**
 * Trees to claim. The first must be complete, except for blocks that are also below `incomplete`. The others
 * were released earlier, so only their remaining blocks are claimed.
 */
export interface Holding extends TreeClaims {
  /** Must be on disk before the first claim is made. The latest root is last. */
  readonly logged: readonly LoggedRoot[]
  /**
   * Trees that may have lost blocks. The claims were lost with them, so a block that is stored again must be
   * claimed again, even if its tree is in `except`.
   */
  readonly incomplete: readonly Uint8Array[]
}

export type RetentionFields = Pick<RefRecord, 'root' | 'history' | 'keep' | 'metadata'>

const NOTHING_RETAINED: RetentionFields = { root: undefined, history: [], keep: 0, metadata: [] }

/** The digest records listed in a ref's metadata, newest first. Each is retained as long as its root. */
export function digestRoots(
  { root, keep, metadata }: Omit<RetentionFields, 'history'>,
  { parseCid }: Pick<NameClaimer, 'parseCid'>,
  expired = false
): { retained: Uint8Array[]; released: Uint8Array[] } {
  const all = (facetsOf(metadata).digests ?? []).flatMap((text) => parseCid(text) ?? [])
  const count = root === undefined || expired ? 0 : keep + 1
  return { retained: all.slice(0, count), released: all.slice(count) }
}

/** All roots that a record retains: the current root, earlier roots, and their digest records. */
export function retainedTrees(record: RetentionFields, claimer: Pick<NameClaimer, 'parseCid'>): Uint8Array[] {
  return [...keptRoots(record), ...digestRoots(record, claimer).retained]
}

/** The current root and its digest record. */
function currentTrees(record: RetentionFields, claimer: NameClaimer): Uint8Array[] {
  return retainedTrees({ ...record, keep: 0 }, claimer)
}

/**
 * The digest records of `last` that its successor does not list. No history has them, so they need the log.
 */
export function droppedDigests(claimer: NameClaimer, record: RefRecord, last: RefRecord): LoggedRoot[] {
  if (!adoptedUploads(last, claimer.id).hasOwnClaims) return []
  const listedBy = (one: RefRecord) => Object.values(digestRoots(one, claimer)).flat()
  const listed = listedBy(record)
  return listedBy(last)
    .filter((root) => !includesRoot(listed, root))
    .map((root) => ({ root, sequence: claimSequence(record), replicas: last.replicas }))
}

/**
 * The trees to claim before the record is proposed. Undefined if all are claimed already.
 * @param last the latest committed record that is known
 * @param mayBeLost whether its claims may have gone with their blocks, or with their owner's lease
 */
export function claimsToMake(
  claimer: NameClaimer,
  record: RefRecord,
  last: RefRecord | undefined,
  logged: readonly LoggedRoot[],
  { mayBeLost = false } = {}
): Holding | undefined {
  // An upload has claimed every block.
  if (adoptedUploads(record, claimer.id).uploads.length > 0) return undefined
  // Claims that an upload made for the previous record may end with this update.
  const before = last && adoptedUploads(last, claimer.id).uploads.length === 0 ? last : undefined
  const base = (before && claimedBase(claimer, record, before)) ?? NOTHING_RETAINED
  // Only the base's current trees are sure to be claimed in full. An earlier one may have been collected and
  // then retained again, so it vouches for no block of the new current trees.
  const [claimed, inherited] = [currentTrees(base, claimer), retainedTrees(base, claimer)]
  const [latest, roots] = [currentTrees(record, claimer), retainedTrees(record, claimer)]
  const incomplete = [
    ...(mayBeLost && last ? retainedTrees(last, claimer) : incompleteTrees(claimer, record, last)),
    // The index of a claim group may be rebuilt from its pins, of which some have lost blocks.
    ...(recordType(record) === 'claim-group' && facetsOf(record.metadata).isDamaged ? roots : [])
  ]
  const needsClaims = (root: Uint8Array): boolean =>
    includesRoot(incomplete, root) || !includesRoot(includesRoot(latest, root) ? claimed : inherited, root)
  if (!roots.some(needsClaims)) return undefined
  // These claims replace those of `before` even if the record loses (`replica-change.ts`).
  const replicas = Math.max(record.replicas, before?.root === undefined ? 0 : before.replicas)
  const sequence = claimSequence(record)
  const current = roots.map((root) => ({ root, sequence, replicas }))
  const others = logged.filter(({ root }) => !includesRoot(roots, root))
  // A node with its own claim key cannot rely on the claims of others.
  const isReliable = (root: Uint8Array) => claimer.shared || logged.some((one) => equalBytes(one.root, root))
  return {
    kind: 'ref',
    id: record.id,
    sequence,
    live: true,
    replicas,
    roots: roots.filter((root) => includesRoot(claimed, root) || needsClaims(root) || !isReliable(root)),
    except: claimed.filter(isReliable),
    logged: [...others, ...current],
    incomplete
  }
}

/** The state whose claims the record inherits, so that a conflict costs no more than its change. */
function claimedBase(claimer: NameClaimer, record: RefRecord, last: RefRecord): RetentionFields | undefined {
  if (toClaim(record, last).claimed.length > 0) return last
  if (!hasReusableClaims(record, last)) return undefined
  if (record.sequence <= last.sequence) {
    // It is committed and was claimed before its vote, or it has lost.
    const [predecessor, ...history] = record.history
    return { root: predecessor?.root, history, keep: record.keep, metadata: [] }
  }
  // A settlement commits only if none of its rivals is final, and only a final record releases blocks.
  const isSettlementOfLast =
    record.predecessors.length > 1 &&
    (record.predecessors.includes(last.hash) || record.sequence === last.sequence + 2)
  return isSettlementOfLast && claimer.shared ? last : undefined
}

/** A recovery follows a loss of nodes, which may have taken any block of the state that it continues. */
function incompleteTrees(claimer: NameClaimer, record: RefRecord, last: RefRecord | undefined): Uint8Array[] {
  const isRecovery = record.epoch > 0 && record.sequence === record.since
  if (isRecovery) return record.history.slice(0, 1).flatMap(({ root }) => root ?? [])
  // A renewal of leases has no predecessor, and the pin of a fork may begin with lost blocks.
  const isNewPin = last?.root === undefined && recordType(record) === 'pin'
  const before = last === undefined || isNewPin ? record : last
  const isDamaged = [before, record].some(({ metadata }) => facetsOf(metadata).isDamaged)
  return isDamaged ? retainedTrees(before, claimer) : []
}

/**
 * The trees of a name's forks, as far as they still exist. A node that did not know of a fork may have ended
 * claims that it needs, at any sequence up to that of `best`, so these claims rank one above. The record that
 * resolves the fork has at least that sequence, and a tombstone wins a tie.
 */
export function forkClaimsToMake(
  claimer: NameClaimer,
  { best, forks }: { best: RefRecord; forks: readonly RefRecord[] },
  logged: readonly LoggedRoot[]
): Holding | undefined {
  const roots = forks.flatMap((fork) => retainedTrees(fork, claimer))
  if (roots.length === 0) return undefined
  const { id, replicas } = best
  const sequence = claimSequence(best) + 1
  const others = logged.filter(({ root }) => !includesRoot(roots, root))
  return {
    kind: 'ref',
    id,
    sequence,
    live: true,
    replicas,
    roots,
    except: [],
    logged: [...others, ...roots.map((root) => ({ root, sequence, replicas }))],
    incomplete: roots
  }
}

/**
 * The roots that this node claimed and the committed record does not retain. `left` stays in the log.
 * `isFinished`: no pending proposal or fork needs another check. `isDeferred`: released roots wait for the
 * collection horizon.
 * @param delegates whether to leave the roots in the record's history to the name's collector for now. Once
 * it has ended them, this node needs no reference counts of its own to see that.
 */
export function claimsToAbandon(
  claimer: NameClaimer,
  { best, forks }: { best: RefRecord; forks: readonly RefRecord[] },
  logged: readonly LoggedRoot[],
  delegates = false
): { tombstones: TreeClaims; remaining: readonly LoggedRoot[]; isFinished: boolean; isDeferred: boolean } {
  // A fork's roots are retained until it is resolved. A pin that has only adopted claims needs none that a
  // failed update has made for its root, and its removal would not end them.
  const needsClaims = forks.length > 0 || adoptedUploads(best, claimer.id).hasOwnClaims
  const retained = needsClaims ? [best, ...forks].flatMap((record) => retainedTrees(record, claimer)) : []
  const committedSequence = claimSequence(best)
  const dropped = delegates && claimer.shared && retained.length > 0 ? claimsToEnd(claimer, best, false) : []
  const delegated = dropped.flatMap(({ roots }) => roots)
  const isPending = ({ root, sequence }: LoggedRoot) =>
    sequence > committedSequence || includesRoot(delegated, root)
  const horizon = collectionHorizon(best)
  const left = logged.filter(
    (one) => one.sequence > horizon || isPending(one) || includesRoot(retained, one.root)
  )
  const remaining = new Set(left)
  const roots = logged.filter((one) => !remaining.has(one)).map(({ root }) => root)
  const deferred = left.filter((one) => !isPending(one) && !includesRoot(retained, one.root))
  const isDeferred = deferred.length > 0
  const isFinished = forks.length === 0 && !isDeferred && !left.some(isPending)
  const [oldest] = deferred.sort((a, b) => a.sequence - b.sequence)
  const tombstones = { ...tombstonesOf(best), roots, except: retained, next: oldest?.root }
  return { tombstones, remaining: left, isFinished, isDeferred }
}

/**
 * The claims to end for a direct upload that may not have been committed. Undefined while it still can be,
 * without claiming its blocks again.
 */
export function uploadToAbandon(
  claimer: NameClaimer,
  { best, forks }: { best: RefRecord; forks: readonly RefRecord[] },
  { sequence, blocks }: { sequence: number; blocks: readonly BlockKey[] }
): TreeClaims | undefined {
  if (isAboveHorizon(best, sequence)) return undefined
  const except = [best, ...forks].flatMap((one) => retainedTrees(one, claimer))
  return { ...tombstonesOf(best), roots: [], except, blocks }
}

/**
 * The earlier roots whose claims outrank the record's tombstones. The collector logs them, because they may
 * leave the history before the horizon has passed them.
 */
export function rootsAboveHorizon(record: RefRecord): LoggedRoot[] {
  return rootsAbove(record, collectionHorizon(record))
}

/** The earlier roots that were claimed above this sequence, newest first. */
export function rootsAbove({ epoch, replicas, history }: RefRecord, horizon: number): LoggedRoot[] {
  return history
    .flatMap(({ root, sequence }) =>
      root ? { root, sequence: claimSequence({ epoch, sequence }), replicas } : []
    )
    .filter(({ sequence }) => sequence > horizon)
}

/** The claims to end because neither the committed record nor one of its forks retains their blocks. */
export function claimsToEnd(
  claimer: NameClaimer,
  record: RefRecord,
  expired: boolean,
  forks: readonly RefRecord[] = []
): TreeClaims[] {
  const { roots: dropped, retained } = toEnd(record, expired)
  const digests = digestRoots(record, claimer, expired)
  const deferred = rootsAboveHorizon(record).map(({ root }) => root)
  const roots = [...dropped.filter((root) => !includesRoot(deferred, root)), ...digests.released]
  const { uploads, past: before, hasOwnClaims } = adoptedUploads(record, claimer.id)
  const isRemoved = record.root === undefined || expired
  const adopted = isRemoved ? uploadTombstones([...uploads, ...before], record, roots) : []
  const except = [...retained, ...digests.retained, ...forks.flatMap((fork) => retainedTrees(fork, claimer))]
  return hasOwnClaims ? [...adopted, { ...tombstonesOf(record), roots, except }] : adopted
}

/** Claims that a pin has replaced: those of earlier uploads and, if it has joined a claim group, its own. */
export function toReplace(claimer: NameClaimer, record: RefRecord): TreeClaims[] {
  const { uploads, past, hasOwnClaims } = adoptedUploads(record, claimer.id)
  const roots = retainedTrees(record, claimer)
  const isInGroup = uploads.some((id) => claimGroupOf(id) !== undefined)
  const own = hasOwnClaims && isInGroup ? [{ ...tombstonesOf(record), roots, except: [] }] : []
  return [...uploadTombstones(past, record, roots), ...own]
}

function tombstonesOf(record: RefRecord) {
  const { id, replicas } = record
  return { kind: 'ref', id, sequence: collectionHorizon(record), live: false, replicas } as const
}

function uploadTombstones(
  ids: readonly string[],
  { replicas }: RefRecord,
  roots: readonly Uint8Array[]
): TreeClaims[] {
  const uploads = ids.filter((id) => claimGroupOf(id) === undefined) // a group ends its own claims
  return uploads.map((id) => {
    return {
      kind: 'upload',
      id,
      sequence: UPLOAD_TOMBSTONE_SEQUENCE,
      live: false,
      replicas,
      roots,
      except: []
    }
  })
}

export function includesRoot(roots: readonly Uint8Array[], root: Uint8Array): boolean {
  return roots.some((one) => equalBytes(one, root))
}
