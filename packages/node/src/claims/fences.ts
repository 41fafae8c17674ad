/**
 * Fences: the sequence up to which `fsck --repair` has ended the orphaned claims of a name. A name that is
 * created later would claim at that sequence again, and lose against those tombstones. An empty commit would
 * prevent that, but a claim has only the id of its name. So the sequence is stored in a ref that is named
 * after the id, and each creation first passes it.
 *
 * Invariant: a fence is committed before its tombstones are written.
 */
import { claimSequence, FENCE_NAME_PREFIX, type RefRecord, refId } from '@cairn/core'
import type { RefRequest, RefUpdate } from '../api/refs.ts'
import { type AllPeersDeps, knowsAllPeers } from '../health/all-peers.ts'
import type { Claimer } from '../home/claim-signer.ts'
import type { RefAccessDeps } from '../shell/names.ts'
import { type OwnKeysDeps, ownKey } from '../shell/own-keys.ts'
import type { RefName } from '../shell/reads.ts'
import type { Shell } from '../shell/shell.ts'

type FencesDeps = RefAccessDeps & AllPeersDeps & OwnKeysDeps & Pick<Shell, 'crypto'>

/** The key of the sequence in the ref's metadata. Its value is a decimal number. */
const SEQUENCE_KEY = 'fence'
/** Sixteen epochs. Passing each takes a commit, so a higher value is ignored as implausible. */
const SEQUENCE_MAX = 2 ** 36

function sequenceIn(ref: { metadata: Readonly<Record<string, string>> } | undefined): number {
  const sequence = Number(ref?.metadata[SEQUENCE_KEY])
  return sequence <= SEQUENCE_MAX ? sequence : 0
}

/** The fence for this node's claims on a name. 0 if there is none, as in every network without `fsck`. */
export async function readFence(shell: FencesDeps, id: string): Promise<number> {
  if (!knowsAllPeers(shell)) return 0
  return sequenceIn(await shell.refs.get({ owner: shell.claimer.id, name: FENCE_NAME_PREFIX + id }))
}

/** @param by the key that has made the claims */
export async function raiseFence(
  { refs }: RefAccessDeps,
  { id, sequence }: { id: string; sequence: number },
  by: Claimer
): Promise<void> {
  const name = FENCE_NAME_PREFIX + id
  const before = await refs.get({ owner: by.id, name }, { latest: true })
  if (sequenceIn(before) >= sequence) return
  const metadata = { [SEQUENCE_KEY]: `${sequence}` }
  await refs.set(name, { root: undefined, metadata, ifSequence: before?.sequence ?? 0, settle: true }, by)
}

/**
 * Takes a name that is about to be created one empty commit towards its fence.
 * Undefined if it is past that, or has none.
 * @param former its last record, if it was removed
 */
export async function approachFence(
  shell: FencesDeps,
  ref: RefName,
  former: RefRecord | undefined
): Promise<RefUpdate | undefined> {
  const by = ownKey(shell, ref.owner)
  if (by === undefined) return undefined
  const fence = await readFence(shell, refId(ref, shell.crypto.sha256))
  if (fence <= (former === undefined ? 0 : claimSequence(former))) return undefined
  // A recovery begins a new epoch, whose claims outrank every sequence of the earlier ones.
  const request: RefRequest =
    former === undefined ? { root: undefined, ifSequence: 0, settle: true } : { root: 'same', recover: true }
  return await shell.refs.set(ref.name, { ...request, isMaintenance: true }, by, { claimGroup: true })
}
