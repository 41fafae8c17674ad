/** A node's disks in a scratch folder, with the layout in memory and a hook before and after every write. */
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type BlockKey, slotOf } from '@cairn/core'
import * as assert from 'uvu/assert'
import type { SlotSummary, Store, SummaryOptions } from '../../src/contract/store.ts'
import type { Disks } from '../../src/disks/disks.ts'
import { type StartupOptions, startDisks } from '../../src/disks/startup.ts'
import type { Volume } from '../../src/disks/volume.ts'
import { type OpenOptions, openStore } from '../../src/open.ts'
import type { Watchdog } from '../../src/segments/watchdog.ts'
import { MIRRORS, ONE, TOMBSTONE, TWO } from '../conformance/samples.ts'
import { CAPACITY_BYTES, entry } from '../scratch.ts'

export type Rig = Awaited<ReturnType<typeof createRig>>

export async function createRig(shared: Partial<OpenOptions> = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-disks-'))
  const path = (name: string): string => join(folder, name)
  for (const name of ['home', 'a', 'b', 'c', 'ssd']) await mkdir(path(name))
  let running: Disks | undefined
  const stepped = async (name: string, write: () => Promise<void>): Promise<void> => {
    await rig.step(`before ${name}`)
    await write()
    await rig.step(`after ${name}`)
  }
  const rig = {
    path,
    saved: undefined as string | undefined,
    errors: [] as string[],
    notes: [] as string[],
    /** The latest store of each disk, by its directory. */
    stores: new Map<string, Volume>(),
    storeOn: (name: string) => rig.stores.get(join(path(name), 'store')) as Volume,
    watchdogs: new Map<string, Watchdog>(),
    watchdogOn: (name: string) => rig.watchdogs.get(join(path(name), 'store')) as Watchdog,
    step: async (_name: string): Promise<void> => undefined,
    spec: (name: string, capacity = CAPACITY_BYTES) => ({ path: path(name), capacity }),
    /** Closes the disks if they are open, and opens them. */
    async start(names: readonly string[] = [], options: Partial<StartupOptions> = {}): Promise<Disks> {
      await rig.stop()
      running = await startDisks({
        home: path('home'),
        node: 'node',
        capacity: { bytes: CAPACITY_BYTES, isConfigured: false },
        disks: names.map((name) => rig.spec(name)),
        saved: rig.saved,
        save: (text) =>
          stepped('save', async () => {
            rig.saved = text
          }),
        onChange: () => undefined,
        onNote: (text) => rig.notes.push(text),
        onError: ({ message }) => rig.errors.push(message),
        async open(own) {
          const store = await openStore({ ...shared, ...own })
          const [put, remove] = [store.put.bind(store), store.delete.bind(store)]
          store.put = (...args) => stepped('put', () => put(...args))
          store.delete = (keys) => stepped('delete', () => remove(keys))
          rig.stores.set(own.directory, store)
          rig.watchdogs.set(own.directory, own.watchdog)
          return store
        },
        ...options
      })
      return running
    },
    async stop(): Promise<void> {
      const closing = running?.store.close()
      running = undefined
      await closing
    },
    /** Leaves an empty folder where the disk was. */
    async unmount(name: string): Promise<void> {
      await rename(path(name), path(`${name}-away`))
      await mkdir(path(name))
    },
    mount: (name: string) => rename(path(`${name}-away`), path(name)),
    async remove(): Promise<void> {
      await rig.stop().finally(() => rm(folder, { recursive: true }))
    }
  }
  return rig
}

export async function withRig(work: (rig: Rig) => Promise<void>): Promise<void> {
  const rig = await createRig()
  try {
    await work(rig)
  } finally {
    await rig.remove()
  }
}

/** Stores rows of every kind: claimed once and twice, mirrored, unclaimed and collected. */
export async function fill(store: Store, count = 60): Promise<BlockKey[]> {
  const kinds = [[ONE], [ONE, TWO], [MIRRORS], [ONE, MIRRORS], [TOMBSTONE], [TOMBSTONE]]
  const entries = Array.from({ length: count }, (_, i) => ({ ...entry(i + 1), claims: kinds[i % 6] ?? [] }))
  await store.put(entries.map((one, i) => (i % 6 === 4 ? { ...one, endedForMs: 3_600_000 } : one)))
  await store.collect(entries.filter((_, i) => i % 6 === 5))
  return entries.map(({ key }) => key)
}

/** Everything that a store answers about these keys. */
export async function contentOf(store: Store, keys: readonly BlockKey[]) {
  return {
    bytes: (await store.getMany(keys)).map((bytes) => bytes && Buffer.from(bytes).toString('hex')),
    known: await store.knownMany(keys),
    mirrored: await store.mirroredSizes(keys, MIRRORS.claimant),
    listed: [...(await store.lists(keys.map(slotOf), 10)).values()].flat().map(({ key }) => key)
  }
}

/** Applies the store's changes to the summaries so far, as the core does. */
export async function follow(store: Store, view = new Map<string, SlotSummary>(), options?: SummaryOptions) {
  // Sums are also followed in unconverted stores, where every slot is read.
  const limit = options === undefined ? 7 : 1_024
  for (let more = true; more;) {
    const summaries = await store.changes(limit, options)
    for (const { changedKeys: _, ...one } of summaries) {
      if (one.blocks === 0) view.delete(`${one.slot} ${one.replicas}`)
      else view.set(`${one.slot} ${one.replicas}`, one)
    }
    more = summaries.length === limit
  }
  return view
}

export function expectStates(disks: Disks, states: readonly string[]): void {
  assert.equal(
    disks.list().map(({ state }) => state),
    states
  )
}
