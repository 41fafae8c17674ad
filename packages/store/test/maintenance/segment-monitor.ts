// limit: 120 s
/** Files that vanish or change under a running or closed store. Missing data must no longer be counted. */
import { copyFile, mkdir, open, rename, rm, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import type { BlockKey, CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DiskStore } from '../../src/disk.ts'
import { sampleClaim } from '../conformance/samples.ts'
import { entry, inScratch, segmentNames, withStore } from '../scratch.ts'

const watch = suite('watch')

/** Two segments of 4 MiB at most. */
const ENTRIES = Array.from({ length: 60 }, (_, i) => entry(i, 100_000))
const ONE_MORE = entry(1_000, 100_000)

interface Reported {
  lost: BlockKey[]
  saved: BlockKey[]
  errors: CairnError[]
}

/** Opens a store on the directory and records its reports. */
function reported<T>(
  directory: string,
  work: (store: DiskStore, reported: Reported) => Promise<T>
): Promise<T> {
  const all: Reported = { lost: [], saved: [], errors: [] }
  const options = {
    directory,
    onLost: (key: BlockKey) => void all.lost.push(key),
    onSaved: (key: BlockKey) => void all.saved.push(key),
    onError: (error: CairnError) => void all.errors.push(error)
  }
  return withStore(options, (store) => work(store, all))
}

/** The store's latest summary of each slot, as other nodes would see it. */
type Summed = Map<number, number>

async function sumUp(store: DiskStore, summed: Summed): Promise<Summed> {
  for (const { slot, blocks } of await store.changes(100_000)) summed.set(slot, blocks)
  return summed
}

/**
 * Asserts that the store reports each block's presence correctly and serves exactly those that are present.
 */
async function expectTruth(
  store: DiskStore,
  lost: readonly BlockKey[],
  summed: Summed = new Map()
): Promise<void> {
  const heads = await store.heads(ENTRIES.map(({ key }) => key))
  for (const [i, { key, bytes }] of ENTRIES.entries()) {
    const isHere = !lost.includes(key)
    assert.is(heads[i] !== undefined, isHere)
    const got = await store.get(key)
    assert.is(got !== undefined && Buffer.compare(got, bytes) === 0, isHere)
  }
  assert.is(store.usage().blocks, ENTRIES.length - lost.length)
  const blocks = [...(await sumUp(store, summed)).values()].reduce((sum, count) => sum + count, 0)
  assert.is(blocks, ENTRIES.length - lost.length, 'what is compared with the other members')
}

type Harm = (path: string, directory: string) => Promise<void>

const HARMS: Record<string, Harm> = {
  'a segment that is removed': (path) => rm(path),
  'a segment that is cut': (path) => truncate(path, 1_500_000),
  'a segment that is emptied': (path) => truncate(path, 0),
  'another file in the place of a segment': async (path, directory) => {
    const other = join(directory, '..', 'other')
    await copyFile(path, other)
    await truncate(other, 2_000_000)
    await rename(other, path)
  },
  'bytes that somebody else wrote': async (path) => {
    const file = await open(path, 'r+')
    await file.write(Buffer.alloc(1_000_000), 0, 1_000_000, 1_000_000)
    await file.close()
  }
}

for (const [what, harm] of Object.entries(HARMS)) {
  for (const which of [0, -1]) {
    const position = which === 0 ? 'the first' : 'the one that is written'
    // looks like its own writes; only a scrub detects it
    if (what.startsWith('bytes') && which === -1) continue
    watch(`${what} under a running store is detected, reported and not counted: ${position}`, () =>
      inScratch(async (scratch) => {
        const directory = join(scratch, 'store')
        await withStore({ directory }, (store) => store.put(ENTRIES))
        await reported(directory, async (store, { lost, saved, errors }) => {
          const summed = await sumUp(store, new Map())
          const names = await segmentNames(directory)
          assert.ok(names.length >= 2)
          await harm(join(directory, names.at(which) as string), directory)
          const report = await store.scrubNow()
          assert.ok(report.lost.length > 0)
          assert.equal([...report.lost].sort(), [...lost, ...saved].sort(), 'the owner is told of each')
          assert.match(errors[0]?.message ?? '', /the disk lost data: .*\.car/)
          await expectTruth(store, lost, summed)
          await store.put([ONE_MORE])
          await store.put(ENTRIES)
          await store.delete([ONE_MORE.key])
          await expectTruth(store, [], summed)
        })
        await withStore({ directory }, (store) => expectTruth(store, []))
      })
    )
    watch(`${what} while the store is closed is reported at startup: ${position}`, () =>
      inScratch(async (scratch) => {
        const directory = join(scratch, 'store')
        await withStore({ directory }, (store) => store.put(ENTRIES))
        const names = await segmentNames(directory)
        await harm(join(directory, names.at(which) as string), directory)
        const lost = await reported(directory, async (store, reported) => {
          if (what.startsWith('bytes')) await store.scrubNow()
          else assert.match(reported.errors[0]?.message ?? '', /the disk lost data: .*\.car/)
          assert.ok(reported.lost.length > 0)
          await expectTruth(store, reported.lost)
          return reported.lost
        })
        await withStore({ directory }, (store) => expectTruth(store, lost))
      })
    )
  }
}

for (const left of ['nothing', 'an empty directory']) {
  watch(`a running store whose directory is replaced by ${left} holds and accepts nothing`, () =>
    inScratch(async (scratch) => {
      const [directory, elsewhere] = [join(scratch, 'store'), join(scratch, 'elsewhere')]
      await reported(directory, async (store, { errors }) => {
        await store.put(ENTRIES)
        const summed = await sumUp(store, new Map())
        await rename(directory, elsewhere)
        if (left !== 'nothing') await mkdir(directory) // like the mount point of an unmounted file system
        assert.is((await store.scrubNow().catch((error) => error)).code, 'DISK_FAILED')
        assert.match(errors[0]?.message ?? '', /the disk is gone/)
        await expectTruth(
          store,
          ENTRIES.map(({ key }) => key),
          summed
        )
        assert.ok(store.usage().readOnly)
        assert.is((await store.put([ONE_MORE]).catch((error) => error)).code, 'READ_ONLY')
      })
      await withStore({ directory: elsewhere }, (store) => expectTruth(store, []))
    })
  )
}

watch('a block whose claim lost its proof is kept if the claim can be signed again', () =>
  inScratch(async (directory) => {
    const [first] = ENTRIES as [(typeof ENTRIES)[0]]
    const later = sampleClaim('02')
    const again = Buffer.from('signed again, and longer than it was')
    for (const isSigned of [true, false]) {
      await withStore({ directory }, async (store) => {
        await store.put(ENTRIES)
        await store.put([{ key: first.key, claims: [later] }])
      })
      await rm(join(directory, (await segmentNames(directory)).at(-1) as string))
      const lost: BlockKey[] = []
      const requested: string[] = []
      const prove = async (_key: BlockKey, { claimant }: { claimant: string }) => {
        requested.push(claimant)
        return isSigned ? again : undefined
      }
      await withStore({ directory, prove, onLost: (key) => void lost.push(key) }, async (store) => {
        assert.ok(requested.includes(later.claimant))
        assert.is(lost.includes(first.key), !isSigned)
        const claims = (await store.stat(first.key))?.claims ?? []
        const proof = claims.find(({ claimant }) => claimant === later.claimant)?.proof
        assert.is(proof && Buffer.from(proof).toString(), isSigned ? again.toString() : undefined)
      })
      await rm(directory, { recursive: true })
      await mkdir(directory)
    }
  })
)

watch('a put to a deleted file is never acknowledged', () =>
  inScratch(async (directory) => {
    await withStore({ directory }, async (store) => {
      await store.put([ONE_MORE])
      for (const name of await segmentNames(directory)) await rm(join(directory, name))
      await store.put(ENTRIES)
    })
    await withStore({ directory }, async (store) => {
      for (const { key, bytes } of ENTRIES) assert.equal(await store.get(key), bytes)
    })
  })
)

watch.run()
