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
import { BACKUP_STATE_LABEL, CairnError, omitUndefined } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { getFile } from '../download/get.ts'
import { nameDecryptor } from '../names/encrypted-names.ts'
import type { OpenedPin } from '../names/pins.ts'
import { putFacts } from '../names/put-metadata.ts'
import { removedIfExpired } from '../names/read-before-update.ts'
import type { InliningRefs, Ref, RefSetOptions } from '../names/ref-types.ts'
import { retainedRecords } from '../names/retained-blocks.ts'
import { jsonPost } from '../nodes/nodes.ts'
import type { Signalled } from '../nodes/types.ts'
import type { PutDependencies } from './importer.ts'
import { startPut } from './put.ts'

/** `refs` takes names as the nodes see them. */
export type TrashDependencies = PutDependencies & { refs: InliningRefs }

export interface RemovedRoots {
  names: readonly Ref[]
  pins: readonly OpenedPin[]
}

const LIST_NAME = 'removed.json'
/** The metadata that describes a name's content. The rest belongs to its history, which is not restored. */
const CONTENT_KEYS = /^(put|backup.*)$/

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
}

/** Stores the entry first, so an interruption loses nothing. Resolves with the node's reply. */
export async function trashRoots(
  deps: TrashDependencies,
  { names, pins }: RemovedRoots,
  { lifetimeMs, signal }: Signalled & { lifetimeMs?: number | undefined }
): Promise<unknown> {
  const oldestFirst = pins.toSorted((a, b) => a.createdMs - b.createdMs)
  const items = [...names.map(itemOfName), ...oldestFirst.map(itemOfPin)]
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
  }).catch((cause: unknown) => {
    if (!CairnError.is(cause) || signal?.aborted) throw cause
    const hint = 'to remove it for good, add --permanent'
    throw new CairnError(
      cause.code,
      `nothing was removed, because the trash cannot take it: ${cause.message}`,
      { cause, hint }
    )
  })
  for (const { name, hiddenAs = name, root } of names)
    await deps.refs.rm(hiddenAs, { ifMatch: `${root}`, signal })
  for (const { root, name, hiddenAs = name } of pins)
    await deps.pins.rm(root, omitUndefined({ name: hiddenAs }))
  return entry
}

function itemOfName(ref: Ref): Item {
  const { name, hiddenAs = name, root, replicas, lifetimeMs, keep } = ref
  const metadata = Object.fromEntries(Object.entries(ref.metadata).filter(([key]) => CONTENT_KEYS.test(key)))
  const [digests] = retainedRecords(ref)
  if (digests !== undefined) metadata.digests = `${digests}`
  return {
    kind: 'name',
    name: hiddenAs,
    root: `${root}`,
    bytes: putFacts(ref)?.bytes ?? 0,
    replicas,
    lifetimeMs,
    keep,
    metadata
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
      ...(metadata?.digests ? [[metadata.digests, 0] as const] : [])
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
  const pinned = new Set(items.flatMap(({ kind, root }) => (kind === 'pin' ? root : [])))
  const skippedKeys: string[] = []
  let present = 0
  // Pins come first, because they need no quorum of a lost machine's voters.
  const pinsFirst = items.toSorted((a, b) => Number(b.kind === 'pin') - Number(a.kind === 'pin'))
  for (const { kind, name, root, bytes: _, ...terms } of pinsFirst) {
    if (kind === 'pin' || name === undefined) {
      await deps.pins.add(root, { ...omitUndefined({ name }), ...terms, hide: false, signal })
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

/** Resolves with the name's root if it already has one. */
async function setIfFree(
  refs: InliningRefs,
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
