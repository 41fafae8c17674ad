/**
 * Opening a disk store: reads its identity, runs crash recovery, and finds the append position. If the disk
 * is too full for that, the ballast is released first.
 */
import { CairnError } from '@cairn/core'
import { seconds } from './blocks/operations.ts'
import { type Catalog, newSegment } from './catalog/catalog.ts'
import { DiskStore } from './disk.ts'
import type { DiskOptions } from './disk-options.ts'
import { type Recovered, type RecoveryProgress, recover, segmentNonce } from './maintenance/recover.ts'
import type { StoreCounters } from './segments/counters.ts'
import { storeError } from './segments/disk-errors.ts'
import { Files } from './segments/files.ts'
import { ALIGN_BYTES, isSegmentPage, segmentPage } from './segments/format.ts'
import { dropBallast, FreeSpace } from './segments/free-space.ts'
import { identify } from './segments/identity.ts'
import type { Position } from './segments/record.ts'
import type { Watchdog } from './segments/watchdog.ts'

export interface OpenOptions extends DiskOptions {
  /** Called during replay, after a crash or in a rebuild. */
  onProgress?: (progress: RecoveryProgress) => void
  /** Rebuild the index from the segments. */
  rebuild?: boolean
  /** The index's directory, such as one on an SSD. Default: `index` in the store's directory. */
  index?: string | undefined
  /** Set to false to disable O_DIRECT, so that all I/O goes through the page cache. */
  direct?: boolean
  /** Watches the store's I/O. After a hang the store accepts no writes until it is opened again. */
  watchdog?: Watchdog
  /** Incremented by the store's work, from recovery on. */
  counters?: StoreCounters
}

/** Opens or creates a store. @throws CairnError LOCKED, NEWER_VERSION, BAD_CONFIG, FULL, READ_ONLY… */
export async function openStore(options: OpenOptions): Promise<DiskStore> {
  try {
    return await open(options)
  } catch (cause) {
    if (!CairnError.is(cause, 'FULL') || !(await dropBallast(options.directory))) throw cause
    return await open(options)
  }
}

async function open(options: OpenOptions): Promise<DiskStore> {
  const { directory, capacity, index, onProgress, rebuild = false, direct = true } = options
  const freeSpace = new FreeSpace(directory, capacity)
  const files = await Files.open(directory, { direct, watchdog: options.watchdog })
  if (options.counters !== undefined) files.counters = options.counters
  let catalog: Catalog | undefined
  try {
    const sizes = await files.list()
    const known = await identify(directory, await segmentNonce(files, sizes))
    const nonce = Buffer.from(known.identity.nonce, 'hex')
    const { writeBufferBytes } = freeSpace
    const nowS = seconds((options.nowMs ?? Date.now)())
    const recovered = await recover({ files, nonce, writeBufferBytes, nowS, rebuild, index, onProgress })
    catalog = recovered.catalog
    const store = new DiskStore({
      options,
      freeSpace,
      files,
      known,
      recovered,
      position: await begin(files, nonce, recovered)
    })
    await store.start(recovered)
    return store
  } catch (cause) {
    await catalog?.close()
    await files.close()
    throw storeError(cause, `cannot open the store in ${directory}`)
  }
}

/** The append position: the end of the last segment if its first page is intact, else a new segment. */
async function begin(files: Files, nonce: Buffer, { end, segments }: Recovered): Promise<Position> {
  const last = Math.max(0, ...segments.keys())
  if (end?.segment === last) {
    if (isSegmentPage(await files.read(last, 0, ALIGN_BYTES), nonce, last)) return end
  }
  const row = segments.get(last)
  if (row !== undefined) row.sealed = true
  const segment = last + 1
  await files.create(segment, segmentPage(nonce, segment))
  segments.set(segment, newSegment())
  return { segment, offset: ALIGN_BYTES }
}
