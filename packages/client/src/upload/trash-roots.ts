/**
 * Removal of whole names and pins into the trash. The entry's root is a plain directory with their roots and
 * a list of them, so blocks that the states of a backup share are claimed once. Names and labels are stored
 * as the nodes see them, so neither removing nor restoring needs a key.
 */
import {
  HIDDEN_PREFIX,
  newStep,
  parseCid,
  type Restored,
  type TrashEntry,
  type TreeEntry,
  treeBlocks
} from '@cairn/blocks'
import { BACKUP_STATE_LABEL, CairnError, facetsOf, omitUndefined } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { getFile } from '../download/get.ts'
import { nameDecryptor } from '../names/encrypted-names.ts'
import type { OpenedPin } from '../names/pins.ts'
import { portableTerms } from '../names/portable-terms.ts'
import { putFacts } from '../names/put-metadata.ts'
import { removedIfExpired } from '../names/read-before-update.ts'
import type { Ref, RefSetOptions, UploadRefs } from '../names/ref-types.ts'
import { jsonPost } from '../nodes/nodes.ts'
import type { Signalled } from '../nodes/types.ts'
import type { PutDependencies } from './importer.ts'
import { startPut } from './put.ts'

export interface TrashDependencies extends PutDependencies {
  /** It takes names as the nodes see them. */
  refs: UploadRefs
  /** The client's signing key, if it has one. */
  keyId?: string | undefined
}

export interface RemovedRoots {
  names: readonly Ref[]
  pins: readonly OpenedPin[]
}

const LIST_NAME = 'removed.json'

/** The collector of a removed name commits a record of its own, which can come between a read and a swap. */
const SWAPS_MAX = 5

interface Item {
  kind: 'name' | 'pin'
  name?: string | undefined
  root: string
  bytes: number
  replicas: number
  lifetimeMs: number
  keep?: number
  metadata?: Record<string, string>
  /** The signing key that owns the name, unless a node or the network does. */
  keyId?: string | undefined
}

type EntryOptions = Signalled & { lifetimeMs?: number | undefined }

/** Several machines of one person may have the same pin, and one request removes it from all. */
const distinct = (pins: readonly OpenedPin[]): OpenedPin[] => [
  ...new Map(pins.map((pin) => [`${pin.root} ${pin.name}`, pin])).values()
]

/** Stores an entry, and removes nothing. Resolves with the node's reply. */
export async function retainRoots(
  deps: TrashDependencies,
  { names, pins }: RemovedRoots,
  { lifetimeMs, signal }: EntryOptions
): Promise<unknown> {
  const oldestFirst = distinct(pins).toSorted((a, b) => a.createdMs - b.createdMs)
  const items = [...names.map((ref) => itemOfName(ref, deps.keyId)), ...oldestFirst.map(itemOfPin)]
  const [first] = items
  if (first === undefined) throw new RangeError('nothing to remove')
  const summary = {
    id: newStep(),
    name: first.name ?? first.root,
    objects: items.length,
    bytes: items.reduce((most, { bytes }) => Math.max(most, bytes), 0),
    replicas: items.reduce((most, { replicas }) => Math.max(most, replicas), 1)
  }
  let entry: unknown
  const source = { blocks: treeBlocks(entriesOf(items)), total: undefined }
  await startPut(deps, source, { signal }, async ({ cid }) => {
    entry = await deps.nodes.anyJson(
      jsonPost('/v1/trash', { ...summary, root: `${cid}`, lifetimeMs }, signal)
    )
  })
  return entry
}

/** Stores the entry first, so an interruption loses nothing. Resolves with the node's reply. */
export async function trashRoots(
  deps: TrashDependencies,
  { names, pins }: RemovedRoots,
  options: EntryOptions
): Promise<unknown> {
  const { signal } = options
  const entry = await retainRoots(deps, { names, pins }, options).catch((cause: unknown) => {
    if (!CairnError.is(cause) || signal?.aborted) throw cause
    const hint = 'to remove it for good, add --permanent'
    throw new CairnError(
      cause.code,
      `nothing was removed, because the trash cannot take it: ${cause.message}`,
      { cause, hint }
    )
  })
  for (const [removed, { name, hiddenAs = name, root }] of names.entries()) {
    await deps.refs.rm(hiddenAs, { ifMatch: `${root}`, signal }).catch(async (error: unknown) => {
      // After any other failure the name may be gone, and the entry must stay.
      if (removed === 0 && CairnError.is(error, 'OBJECT_LOCKED'))
        await deps.nodes.anyJson({ method: 'DELETE', path: `/v1/trash/${(entry as TrashEntry).id}`, signal })
      throw error
    })
  }
  for (const { root, name, hiddenAs = name } of distinct(pins))
    await deps.pins.rm(root, omitUndefined({ name: hiddenAs }))
  return entry
}

function itemOfName(ref: Ref, keyId: string | undefined): Item {
  const { name, hiddenAs = name, root } = ref
  return {
    kind: 'name',
    name: hiddenAs,
    root: `${root}`,
    bytes: putFacts(ref)?.bytes ?? 0,
    ...portableTerms(ref),
    keyId: ref.owner === keyId ? keyId : undefined
  }
}

function itemOfPin({ name, hiddenAs = name, root, bytes, replicas, lifetimeMs }: OpenedPin): Item {
  return { kind: 'pin', name: hiddenAs, root: `${root}`, bytes, replicas, lifetimeMs }
}

function* entriesOf(items: readonly Item[]): Generator<TreeEntry> {
  yield { type: 'file', path: [LIST_NAME], content: [new TextEncoder().encode(JSON.stringify(items))] }
  const sizes = new Map(
    items.flatMap(({ root, bytes, metadata }) => [
      [root, bytes] as const,
      ...(facetsOf(metadata).digests ?? []).map((record) => [record, 0] as const)
    ])
  )
  for (const [cid, size] of sizes)
    yield { type: 'file', path: [cid], content: [], known: { cid: parseCid(cid), size, dagSize: size } }
}

async function itemsOf({ fetchBlock }: TrashDependencies, root: CID, { signal }: Signalled): Promise<Item[]> {
  return JSON.parse(await (await getFile(fetchBlock, `${root}/${LIST_NAME}`, { signal })).text()) as Item[]
}

/** The names and backups in an entry. Those that this client can decrypt are first. */
export async function namesIn(
  deps: TrashDependencies,
  { root }: TrashEntry,
  options: Signalled
): Promise<string[]> {
  const decryptName = nameDecryptor(deps.encryption.secrets)
  const names = new Set<string>()
  for (const { kind, name, root: cid } of await itemsOf(deps, root, options)) {
    const opened = (await decryptName({ kind, name: name ?? cid, root: parseCid(cid) })).name
    names.add(kind === 'pin' ? (BACKUP_STATE_LABEL.exec(opened)?.[1] ?? opened) : opened)
  }
  const isHidden = (name: string): number => Number(name.startsWith(HIDDEN_PREFIX))
  return [...names].sort((a, b) => isHidden(a) - isHidden(b))
}

/** A name that is in use again stays as it is. It is skipped, unless a restored pin has its content. */
export async function restoreRoots(
  deps: TrashDependencies,
  entry: TrashEntry,
  { signal }: Signalled
): Promise<Restored> {
  const items = await itemsOf(deps, entry.root, { signal })
  for (const item of items) checkKey(item, deps.keyId)
  const pinned = new Set(items.flatMap(({ kind, root }) => (kind === 'pin' ? root : [])))
  const skippedKeys: string[] = []
  let present = 0
  // Pins come first, because they need no quorum of a lost machine's voters.
  const pinsFirst = items.toSorted((a, b) => Number(b.kind === 'pin') - Number(a.kind === 'pin'))
  for (const { kind, name, root, bytes: _, keyId: __, ...terms } of pinsFirst) {
    if (kind === 'pin' || name === undefined) {
      if (await restorePin(deps, { name, root, ...terms }, signal)) present++
      continue
    }
    const now = await setIfFree(deps.refs, name, root, { ...terms, signal }).catch((cause: unknown) => {
      if (!CairnError.is(cause, 'TOO_FEW_REPLICAS') || pinned.size === 0) throw cause
      const message = 'the states and pins are restored and can be read, but the name has no quorum'
      throw new CairnError(cause.code, message, { cause, ...omitUndefined({ hint: cause.shellHint }) })
    })
    if (now === undefined) continue
    if (`${now}` === root || pinned.has(root)) present++
    else skippedKeys.push((await nameDecryptor(deps.encryption.secrets)({ name })).name)
  }
  return {
    restored: items.length - present - skippedKeys.length,
    present,
    skipped: skippedKeys.length,
    skippedKeys
  }
}

/** A pin that exists again loses neither lifetime nor copies. Resolves with whether it did exist. */
async function restorePin(
  { pins }: TrashDependencies,
  { name, root, ...removed }: Pick<Item, 'name' | 'root' | 'replicas' | 'lifetimeMs'>,
  signal: AbortSignal | undefined
): Promise<boolean> {
  const ofRoot = await pins.list({ cid: root, signal })
  const existing = ofRoot.filter((pin) => (pin.hiddenAs ?? pin.name) === name)
  const lifetimes = [removed, ...existing].map(({ lifetimeMs }) => lifetimeMs)
  const lifetimeMs = lifetimes.includes(0) ? 0 : Math.max(...lifetimes)
  const replicas = Math.max(removed.replicas, ...existing.map((pin) => pin.replicas))
  // Without a label, the request would change the root's only other pin.
  await pins.add(root, { name: name ?? '', replicas, lifetimeMs, hide: false, signal })
  return existing.length > 0
}

/** A name that another key restores would be another name. @throws CairnError UNAUTHORIZED */
function checkKey({ kind, keyId }: Item, clientKeyId: string | undefined): void {
  if (kind === 'pin' || keyId === clientKeyId) return
  const owner = keyId === undefined ? 'no signing key' : `the signing key ${keyId}`
  throw new CairnError('UNAUTHORIZED', `nothing was restored: the name belongs to ${owner}`, {
    hint: keyId === undefined ? 'repeat the command without --key' : 'repeat the command with --key NAME'
  })
}

/** Resolves with the name's root if it already has one. */
async function setIfFree(
  refs: UploadRefs,
  name: string,
  root: string,
  options: RefSetOptions
): Promise<CID | undefined> {
  for (let swaps = 1; ; swaps++) {
    const now = await removedIfExpired(refs.get(name, { latest: true, signal: options.signal }))
    if (now?.root !== undefined) return now.root
    try {
      await refs.set(name, root, { ...options, ifSequence: now?.sequence ?? 0 })
      return undefined
    } catch (error) {
      if (!CairnError.is(error, 'REF_STALE') || swaps === SWAPS_MAX) throw error
    }
  }
}
