/**
 * Storage of trash entries in numbered hidden refs. A network never forgets a name, so a new entry takes the
 * lowest free number. Every update is a compare-and-swap that checks the entry's id.
 */
import {
  encodeTrashEntry,
  promiseTask,
  retryConflicts,
  runTask,
  systemRuntime,
  type TrashEntry,
  type TrashUpdate,
  trashEntryOf
} from '@cairn/blocks'
import {
  CairnError,
  compareAndSwap,
  createLru,
  LISTING_KEYS,
  TRASH_ENTRIES_MAX,
  TRASH_NAME_PREFIX
} from '@cairn/core'
import type { RefRecordView } from '../api/refs.ts'
import { type BucketRefs, type BucketRefsDeps, blocksOf } from './bucket-refs.ts'
import { checkedNode } from './client-commit.ts'

/** Entries whose ref is remembered, so that not every batch of an edit lists all names. */
const CACHED_MAX = 100

/** Marks an entry that was dated while no second clock could be read. */
const UNCONFIRMED_KEY = 'unconfirmed'

export type StoredTrashEntry = TrashEntry & { [UNCONFIRMED_KEY]?: true }

export const asTrashEntry = ({ [UNCONFIRMED_KEY]: _, ...entry }: StoredTrashEntry): TrashEntry => entry

function storedEntryOf(ref: RefRecordView): StoredTrashEntry | undefined {
  const entry = trashEntryOf(ref)
  return entry && UNCONFIRMED_KEY in ref.metadata ? { ...entry, [UNCONFIRMED_KEY]: true } : entry
}

export interface TrashRefs {
  list(): Promise<StoredTrashEntry[]>
  /** A quorum read. @param isCertain absence is confirmed by quorums too */
  find(id: string, isCertain: boolean): Promise<TrashEntry | undefined>
  /**
   * Resolves once the entry and its files are durable. A full cluster uses its reserve for deletes.
   * @param tree what is new in it. Undefined if all of it is stored, and must be walked
   */
  write(
    entry: Omit<StoredTrashEntry, 'owner'>,
    tree: Pick<TrashUpdate, 'before' | 'nodes' | 'files'> | undefined,
    replicas: number
  ): Promise<TrashEntry>
  /** Purges the entry, or gives it another expiry. Returns false if it has changed or is gone. */
  replace(entry: TrashEntry, next: { expiresMs: number } | undefined): Promise<boolean>
}

interface Slot {
  readonly name: string
  readonly ref: RefRecordView | undefined
  readonly entry: TrashEntry | undefined
}

export function createTrashRefs(
  shell: BucketRefsDeps,
  bucketRefs: Pick<BucketRefs, 'readLatest'>
): TrashRefs {
  const { refs, claimer } = shell
  const names = createLru<string, string>({ max: CACHED_MAX })
  const read = async (name: string): Promise<Slot> => {
    const ref = await bucketRefs.readLatest(name)
    return { name, ref, entry: ref && trashEntryOf(ref) }
  }
  const slotOf = async (id: string, listed: () => Promise<RefRecordView[]>): Promise<Slot | undefined> => {
    const name = names.get(id) ?? (await listed()).find((ref) => trashEntryOf(ref)?.id === id)?.name
    const slot = name === undefined ? undefined : await read(name)
    if (slot?.entry?.id === id) return slot
    names.delete(id)
    return undefined
  }
  const list = () => refs.list(claimer.id, { keys: [LISTING_KEYS.names] })
  const freeSlot = async (id: string, existing: readonly RefRecordView[]): Promise<Slot> => {
    const used = new Set(existing.map(({ name }) => name))
    for (let number = 0; number < TRASH_ENTRIES_MAX; number++) {
      const name = TRASH_NAME_PREFIX + number
      const slot = used.has(name) ? undefined : await read(name)
      if (slot !== undefined && (slot.ref?.root === undefined || slot.entry?.id === id)) return slot
    }
    throw new CairnError('TOO_LARGE', `the trash has reached its limit of ${TRASH_ENTRIES_MAX} entries`, {
      hint: 'empty it: cairn trash purge --all'
    })
  }
  const slotToWrite = async (id: string): Promise<Slot> => {
    let listing: Promise<RefRecordView[]> | undefined
    const listed = () => (listing ??= list())
    return (await slotOf(id, listed)) ?? (await freeSlot(id, await listed()))
  }
  return {
    list: async () =>
      (await list()).flatMap((ref) => storedEntryOf(ref) ?? []).sort((a, b) => b.createdMs - a.createdMs),
    async find(id, isCertain) {
      const slot = await slotOf(id, list)
      if (slot !== undefined || !isCertain) return slot?.entry
      return (await slotOf(id, () => refs.list(claimer.id, { latest: true })))?.entry
    },
    async write(unowned, tree, replicas) {
      const { before, nodes = [], files = [] } = tree ?? {}
      const next = { ...unowned, owner: claimer.id }
      const { id, root } = next
      const stored = files.map((cid) => ({ cid }))
      const created = nodes.map((bytes) => ({ ...checkedNode(bytes), verified: true as const }))
      const blocks = [...created, ...(await blocksOf(shell, stored))]
      const swap = async ({ name, ref, entry }: Slot, reserve: boolean): Promise<true> => {
        if (entry !== undefined && entry.name !== next.name) throw entryChanged(id)
        if (entry?.root.equals(root) !== true) {
          if (`${entry?.root}` !== `${before}`) throw entryChanged(id)
          const terms = { keep: 0, lifetimeMs: 0, replicas: entry ? (ref?.replicas ?? replicas) : replicas }
          const update = { ...terms, root, metadata: encodeTrashEntry(next), ifSequence: ref?.sequence ?? 0 }
          const added = { root, ...(before && { before }), blocks, reserve }
          await refs.set(name, { ...update, settle: true }, claimer, tree && { added })
        }
        names.set(id, name)
        return true
      }
      await runTask(
        compareAndSwap(systemRuntime, {
          read: () => promiseTask(slotToWrite(id)),
          attempt: ({ ref, full }) => promiseTask(swap(ref, full !== undefined)),
          isIdempotent: true,
          freesSpace: () => true
        })
      )
      return asTrashEntry(next)
    },
    replace: (entry, next) =>
      retryConflicts(
        () => slotOf(entry.id, list),
        async (slot) => {
          const { root, expiresMs } = slot?.entry ?? {}
          if (slot?.ref === undefined || !entry.root.equals(root) || entry.expiresMs !== expiresMs)
            return false
          const update =
            next === undefined
              ? { root: undefined, metadata: {} }
              : { root: 'same' as const, metadata: encodeTrashEntry({ ...asTrashEntry(entry), ...next }) }
          await refs.set(slot.name, { ...update, ifSequence: slot.ref.sequence, settle: true }, claimer)
          return true
        }
      )
  }
}

export function entryChanged(id: string): CairnError {
  return new CairnError('PRECONDITION_FAILED', `the trash entry ${id} was changed by another request`, {
    hint: 'list the trash, and repeat the command: cairn trash ls'
  })
}
