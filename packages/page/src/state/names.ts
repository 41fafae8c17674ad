/** List of names and pins, with their replica counts while the network is not healthy. */
import { HIDDEN_PREFIX, type TrashEntry, trashEntryOf } from '@cairn/blocks'
import type { OpenedPin, Pin, Pins, Ref } from '@cairn/client'
import { isLinkPin, leastCopies, putFacts, writerOf } from '@cairn/client/internal'
import { backupReportOf, facetsOf, isAutomaticPin, KEYS_BUCKET, lastEdit, recordType } from '@cairn/core'
import { computed, signal } from '@preact/signals'
import { nameLines } from '../text/activity.ts'
import type { Route, Section } from '../text/route.ts'
import { backupsIn, nameOfState, sectionOf, visibleRows } from '../text/versions.ts'
import { logActivity, status } from './state.ts'
import { connected, reader } from './unlock.ts'

export interface NameEntry {
  /** Unique key: `name:OWNER/NAME` or `pin:CID/LABEL`. */
  key: string
  /** `Encrypted` while it is locked. */
  name: string
  /** The name is encrypted, and the user has not entered its key. */
  isLocked: boolean
  /** Stays the same when the user unlocks. */
  route: Route
  root: Pin['root']
  /** Undefined if the ref record lacks it. */
  bytes: number | undefined
  putMs: number | undefined
  replicas: number
  /** The ref, for a name. Undefined for a pin. */
  ref: Ref | undefined
  pin?: Pin & { hiddenAs?: string }
}

export const names = signal<readonly NameEntry[] | undefined>(undefined)
export const namesError = signal<string | undefined>(undefined)
/** Pins that the page loads, beside the automatic ones. It loads them again after each change. */
const PINS_MAX = 10_000
/** Whether there are more. */
export const hasMorePins = signal(false)
export const backups = computed(() => new Map(backupsIn(names.value ?? []).map((one) => [one.name, one])))
/** The rows of the sections. What is locked may be another person's, so it is only counted. */
export const listed = computed(() => {
  const backedUp = new Set(backups.value.keys())
  return visibleRows(names.value ?? [])
    .filter((entry) => !entry.isLocked && !isShareLink(entry))
    .map((entry) => ({ ...entry, section: sectionOf(entry, backedUp) }))
})
/** The locked names and pins by the node that wrote them, which only a name records. */
export const lockedByWriter = computed(() => {
  const locked = (names.value ?? []).filter(({ isLocked }) => isLocked)
  const named = locked.filter(({ ref }) => ref !== undefined)
  // The pins beside names are mostly the states of those backups.
  return Map.groupBy(named.length > 0 ? named : locked, ({ ref }) => (ref && writerOf(ref)) || undefined)
})
export const isEmpty = computed(
  () => names.value && visibleRows(names.value).length + trash.value.length === 0
)
/** Newest first. */
export const trash = signal<readonly TrashEntry[]>([])
/** Lowest replica count of each root. Loaded only while the network is not healthy. */
export const copiesOf = signal<ReadonlyMap<string, number>>(new Map())

/** Limit on roots per round. Each costs a query to all nodes for every block. */
const QUERIED_MAX = 50

/** A count reads all folders of a tree. The next one waits this many times as long as it took. */
export const REST_FACTOR = 10

/** The pin behind a share link. */
export function isShareLink({ pin }: NameEntry): boolean {
  return pin !== undefined && isLinkPin(pin)
}

export function sectionOfEntry({ key }: NameEntry): Section | undefined {
  return listed.value.find((one) => one.key === key)?.section
}

/** The pins that hold earlier states of a name. */
export function pinnedStates({ ref, name }: NameEntry): NameEntry[] {
  return (names.value ?? []).filter((one) => ref && one.pin && nameOfState(one.name) === name)
}

export function entryAt({ at, id, title }: Route): NameEntry | undefined {
  return names.value?.find(({ route }) => route.at === at && route.id === id && route.title === title)
}

let loading: Promise<void> | undefined
let isStale = false

/** Loads the list. Calls during a load are coalesced into one more load, for which they wait. */
export function loadNames(): Promise<void> {
  isStale = true
  loading ??= loadUntilFresh().finally(() => {
    loading = undefined
  })
  return loading
}

async function loadUntilFresh(): Promise<void> {
  do {
    isStale = false
    try {
      applyNames(await listNames())
      namesError.value = undefined
    } catch (error) {
      // The load that follows may have another token.
      if (!isStale) namesError.value = `The list of names could not be read: ${(error as Error).message}`
    }
  } while (isStale)
}

function applyNames(next: readonly NameEntry[]): void {
  // A pin that enters or leaves the loaded part was not added or removed.
  const comparable = (all: readonly NameEntry[]) => all.filter(({ pin }) => !hasMorePins.value || !pin)
  if (names.value !== undefined)
    for (const line of nameLines(comparable(names.value), comparable(next), Date.now())) logActivity(line)
  names.value = next
}

async function listNames(): Promise<NameEntry[]> {
  const from = connected(reader)
  const refs = await from.refs.list({ trusted: true })
  const owners = await from.refs.owners()
  const entries = refs
    .flatMap((ref) => (owners.includes(ref.owner) && trashEntryOf(ref)) || [])
    .sort((a, b) => b.createdMs - a.createdMs)
  // Only the client can read the names in a removal.
  trash.value = entries.some(({ action }) => action === 'remove') ? await from.trash.list() : entries
  const named = refs.flatMap((ref) =>
    ref.root === undefined || ref.name === KEYS_BUCKET || recordType(ref) === 'trash'
      ? []
      : [ofRef(ref, ref.root)]
  )
  const { pins, hasMore } = await firstPins(from.pins)
  hasMorePins.value = hasMore
  return [...named, ...pins.map(ofPin)].sort(
    (a, b) => (b.putMs ?? 0) - (a.putMs ?? 0) || a.name.localeCompare(b.name)
  )
}

/** The removal of a name must find all its states, so the automatic pins are always complete. */
async function firstPins(pins: Pins): Promise<{ pins: OpenedPin[]; hasMore: boolean }> {
  const automatic: OpenedPin[] = []
  const others: OpenedPin[] = []
  for await (const pin of pins.list()) {
    if (isAutomaticPin(pin)) automatic.push(pin)
    else if (others.length < PINS_MAX) others.push(pin)
    else return { pins: [...others, ...(await pins.list({ automatic: true }))], hasMore: true }
  }
  return { pins: [...others, ...automatic], hasMore: false }
}

function ofRef(ref: Ref, root: Pin['root']): NameEntry {
  const { name, hiddenAs: title = name, owner, replicas } = ref
  const details = putFacts(ref)
  return {
    key: `name:${owner}/${title}`,
    ...displayName(name),
    route: { at: 'name', id: owner, title, path: [] },
    root,
    replicas,
    ref,
    bytes: details?.bytes,
    putMs:
      details?.putMs ??
      backupReportOf(ref)?.atMs ??
      (lastEdit(ref).timeMs || facetsOf(ref.metadata).createdMs || undefined)
  }
}

/** The names of encrypted content are readable only by its owner. */
function displayName(name: string): Pick<NameEntry, 'name' | 'isLocked'> {
  const isLocked = name.startsWith(HIDDEN_PREFIX)
  return { name: isLocked ? 'Encrypted' : name, isLocked }
}

function ofPin(pin: NonNullable<NameEntry['pin']>): NameEntry {
  const { root, replicas, bytes, createdMs: putMs } = pin
  const name = pin.name || `${root}`
  const route: Route = { at: 'cid', id: `${root}`, title: pin.hiddenAs ?? name, path: [] }
  const key = `pin:${root}/${route.title}`
  return { key, ...displayName(name), route, root, replicas, bytes, putMs, ref: undefined, pin }
}

/** The replica count of the block that has the fewest. @param target a CID or `CID/path` */
export async function fewestCopies(target: Pin['root'] | string, signal?: AbortSignal): Promise<number> {
  return leastCopies(await connected().status(target, { signal }))
}

let counting = false
/** On the monotonic clock. */
let recountAtMs = 0

/** Called after each poll. While the network is healthy, every name is fully replicated. */
export async function countCopies(): Promise<void> {
  if (status.value?.verdict === 'healthy') copiesOf.value = new Map()
  const startMs = performance.now()
  if (counting || startMs < recountAtMs || status.value?.verdict === 'healthy') return
  counting = true
  try {
    for (const { root } of (names.value ?? []).slice(0, QUERIED_MAX)) {
      const copies = await fewestCopies(root)
      copiesOf.value = new Map(copiesOf.value).set(`${root}`, copies)
    }
  } catch {
    // The next poll reports the connection error and tries again.
  } finally {
    counting = false
    recountAtMs = performance.now() + REST_FACTOR * (performance.now() - startMs)
  }
}
