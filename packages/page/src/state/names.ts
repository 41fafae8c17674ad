/** List of names and pins, with their replica counts while the network is not healthy. */
import { type TrashEntry, trashEntryOf } from '@cairn/blocks'
import { type Pin, putFacts, type Ref } from '@cairn/client'
import { BUCKET_CREATED, isTrashName, KEYS_BUCKET, lastEdit } from '@cairn/core'
import { signal } from '@preact/signals'
import { nameLines } from '../text/activity.ts'
import { client, logActivity, node, status } from './state.ts'
import { loadDecryptedNames } from './unlock.ts'

export interface NameEntry {
  /** Unique key: `name:OWNER/NAME` or `pin:CID/LABEL`. */
  key: string
  name: string
  root: Pin['root']
  /** Undefined if the ref record lacks it. */
  bytes: number | undefined
  putMs: number | undefined
  replicas: number
  /** The ref, for a name. Undefined for a pin. */
  ref: Ref | undefined
}

export const names = signal<readonly NameEntry[] | undefined>(undefined)
/** Newest first. */
export const trash = signal<readonly TrashEntry[]>([])
/** Lowest replica count of each root. Loaded only while the network is not healthy. */
export const copiesOf = signal<ReadonlyMap<string, number>>(new Map())

/** Limit on roots per round. Each costs a query to all nodes for every block. */
const QUERIED_MAX = 50

let loading = false
let isStale = false

/** Loads the list. Calls during a load are coalesced into one more load. */
export async function loadNames(): Promise<void> {
  isStale = loading
  if (loading || client.value === undefined) return
  loading = true
  try {
    do {
      isStale = false
      applyNames(await listNames())
      await loadDecryptedNames()
    } while (isStale)
  } catch (error) {
    logActivity({
      atMs: Date.now(),
      tone: 'warn',
      text: `The list of names could not be read: ${(error as Error).message}`
    })
  } finally {
    loading = false
  }
}

function applyNames(next: readonly NameEntry[]): void {
  if (names.value !== undefined)
    for (const line of nameLines(names.value, next, Date.now())) logActivity(line)
  names.value = next
}

async function listNames(): Promise<NameEntry[]> {
  if (client.value === undefined) return []
  const refs = await client.value.refs.list({ all: true })
  const { id, network } = node.value ?? {}
  trash.value = refs
    .flatMap((ref) => (ref.owner === (network?.owner ?? id) && trashEntryOf(ref)) || [])
    .sort((a, b) => b.createdMs - a.createdMs)
  const named = refs.flatMap((ref) =>
    ref.root === undefined || ref.name === KEYS_BUCKET || isTrashName(ref.name) ? [] : [ofRef(ref, ref.root)]
  )
  for await (const pin of client.value.pins.list()) named.push(ofPin(pin))
  return named.sort((a, b) => (b.putMs ?? 0) - (a.putMs ?? 0) || a.name.localeCompare(b.name))
}

function ofRef(ref: Ref, root: Pin['root']): NameEntry {
  const { name, owner, replicas } = ref
  const details = putFacts(ref)
  return {
    key: `name:${owner}/${name}`,
    name: displayName(name),
    root,
    replicas,
    ref,
    bytes: details?.bytes,
    putMs: details?.putMs ?? (lastEdit(ref).timeMs || Number(ref.metadata[BUCKET_CREATED]) || undefined)
  }
}

/** The names of encrypted content are readable only by its owner. */
const displayName = (name: string): string => (name.startsWith('encrypted:') ? 'Encrypted' : name)

function ofPin({ root, name = '', replicas, bytes, createdMs }: Pin): NameEntry {
  const shown = name === '' ? root.toString() : displayName(name)
  return { key: `pin:${root}/${name}`, name: shown, root, replicas, bytes, putMs: createdMs, ref: undefined }
}

let counting = false

/** Called after each poll. While the network is healthy, every name is fully replicated. */
export async function countCopies(): Promise<void> {
  if (status.value?.verdict === 'healthy') copiesOf.value = new Map()
  if (counting || status.value?.verdict === 'healthy') return
  counting = true
  try {
    for (const { root } of (names.value ?? []).slice(0, QUERIED_MAX)) {
      const safety = await client.value?.status(root)
      if (safety === undefined) return
      const copies = safety.byCopies.findIndex((blocks) => blocks > 0)
      copiesOf.value = new Map(copiesOf.value).set(`${root}`, copies)
    }
  } catch {
    // The next poll reports the connection error and tries again.
  } finally {
    counting = false
  }
}
