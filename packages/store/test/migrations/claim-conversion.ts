// limit: 180 s
import { hash } from 'node:crypto'
import { cp, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import {
  type Change,
  type HeldClaim,
  isUnsigned,
  type PeerId,
  signChange,
  toHex,
  unsignedClaim
} from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Entry } from '../../src/contract/store.ts'
import type { DiskStore } from '../../src/disk.ts'
import { createStoreCounters } from '../../src/segments/counters.ts'
import { sampleBlock } from '../conformance/samples.ts'
import { flip, inScratch, segmentNames, withStore } from '../scratch.ts'

const OWNER = '12D3KooWowner' as PeerId
const CHANGE: Change = {
  network: '00'.repeat(16),
  owner: OWNER,
  kind: 'upload',
  id: 'ab'.repeat(32),
  sequence: 1,
  live: true,
  replicas: 3,
  lifetimeMs: 0
}
const crypto = {
  sha256: (bytes: Uint8Array) => hash('sha256', bytes, 'buffer'),
  sign: () => new Uint8Array(64)
}
const UNSIGNED = unsignedClaim(CHANGE, crypto.sha256)
const unsignedOwner = () => OWNER

function signed(count: number, size: number, change: Partial<Change> = {}): Entry[] {
  const blocks = Array.from({ length: count }, (_, i) => sampleBlock(i, size))
  const keys = blocks.map(({ key }) => key)
  const claims = signChange({ ...CHANGE, ...change }, keys, crypto)
  return blocks.map((block) => ({ ...block, claims: [claims.get(block.key) as HeldClaim] }))
}

async function segmentBytes(directory: string): Promise<number> {
  let bytes = 0
  for (const name of await segmentNames(directory)) bytes += (await stat(join(directory, name))).size
  return bytes
}

/** Every block is intact, and has exactly these claims. */
async function assertHeld(store: DiskStore, entries: readonly Entry[], claims?: readonly HeldClaim[]) {
  const held = await store.read(entries.map(({ key }) => key))
  const inHex = (all: readonly HeldClaim[] = []) => all.map((one) => ({ ...one, proof: toHex(one.proof) }))
  for (const [i, entry] of entries.entries()) {
    assert.equal([held[i]?.bytes, inHex(held[i]?.claims)], [entry.bytes, inHex(claims ?? entry.claims)])
  }
}

const conversion = suite('claim conversion')

conversion('small blocks lose their signatures, only once that is allowed, and in every rebuild', () =>
  inScratch(async (directory) => {
    const entries = signed(2_048, 16)
    await withStore({ directory, unsignedOwner: () => undefined }, async (store) => {
      await store.put(entries)
      await store.compactNow()
      await assertHeld(store, entries)
      assert.is(store.identity.oldest, 1)
    })
    await withStore({ directory, unsignedOwner }, async (store) => {
      await store.compactNow()
      await assertHeld(store, entries, [UNSIGNED])
      assert.is(store.identity.oldest, 2)
    })
    const perBlock = (await segmentBytes(directory)) / entries.length - 16
    assert.ok(perBlock < 100, `${perBlock} bytes per block`)
    await withStore({ directory, rebuild: true }, (store) => assertHeld(store, entries, [UNSIGNED]))
  })
)

conversion('large blocks stay where they are, and a converted store is not read again', () =>
  inScratch(async (directory) => {
    const entries = signed(8, 100_000)
    await withStore({ directory }, (store) => store.put(entries))
    const counters = createStoreCounters()
    await withStore({ directory, unsignedOwner, counters }, async (store) => {
      await store.compactNow()
      assert.equal([counters.blocksRead, counters.bytesAppended < 20_000], [0, true])
      await assertHeld(store, entries, [UNSIGNED])
      await store.scrubNow()
    })
    await withStore({ directory, unsignedOwner, counters }, async (store) => {
      const before = { ...counters }
      await store.compactNow()
      assert.equal(counters, before)
    })
    await withStore({ directory, rebuild: true }, (store) => assertHeld(store, entries, [UNSIGNED]))
  })
)

conversion('tombstones are converted and resurrect nothing, and other owners keep their signatures', () =>
  inScratch(async (directory) => {
    const [live, foreign] = [signed(3, 16), signed(3, 16, { owner: 'other' as PeerId })]
    const ended = signed(1, 16, { sequence: 2, live: false }).map(({ key, claims }) => ({ key, claims }))
    await withStore({ directory }, async (store) => {
      await store.put([...live, ...foreign.slice(2)])
      await store.put(ended)
      await store.collect(ended)
    })
    await withStore({ directory, unsignedOwner }, (store) => store.compactNow())
    await withStore({ directory, rebuild: true }, async (store) => {
      const known = await store.knownMany(live.map(({ key }) => key))
      assert.equal(
        known.map((one) => [
          one?.held,
          one?.claims.map(({ live, proof }) => [live, isUnsigned(proof)]).sort()
        ]),
        [
          [false, [[false, true]]],
          [true, [[true, true]]],
          [
            true,
            [
              [true, false],
              [true, true]
            ]
          ]
        ]
      )
    })
  })
)

conversion('a conversion that is interrupted between two writes loses nothing, and resumes', () =>
  inScratch(async (scratch) => {
    const [directory, entries] = [join(scratch, 'store'), signed(1_500, 16)]
    await withStore({ directory }, (store) => store.put(entries))
    let calls = 0
    const failing = () => (++calls < 1_200 ? OWNER : assert.unreachable('interrupted'))
    await withStore({ directory, unsignedOwner: failing as typeof unsignedOwner }, async (store) => {
      await store.compactNow().catch((error: Error) => assert.is(error.message, 'interrupted'))
      const known = await store.knownMany(entries.map(({ key }) => key))
      const versions = new Set(known.map((block) => block?.claims[0]?.proof[0]))
      assert.equal([...versions].sort(), [1, 2])
      await cp(directory, join(scratch, 'crashed'), {
        recursive: true,
        filter: (path) => !path.endsWith('index')
      })
    })
    for (const name of ['store', 'crashed']) {
      await withStore({ directory: join(scratch, name), unsignedOwner }, async (store) => {
        await store.compactNow()
        await assertHeld(store, entries, [UNSIGNED])
      })
    }
  })
)

conversion('claims that alternate within a record survive a rebuild', () =>
  inScratch(async (directory) => {
    const other = unsignedClaim({ ...CHANGE, kind: 'ref', sequence: 300 }, crypto.sha256)
    const sets = [
      [other, UNSIGNED],
      [UNSIGNED],
      [UNSIGNED],
      [other],
      [other],
      [{ ...other, replicas: 2 }],
      [other]
    ]
    const entries = sets.map((claims, i) => ({ ...sampleBlock(i), claims }))
    await withStore({ directory }, (store) => store.put(entries))
    await withStore({ directory, rebuild: true }, (store) => assertHeld(store, entries))
  })
)

conversion('a put drops signatures at once, and a corrupt shared proof is restored', () =>
  inScratch(async (directory) => {
    const entries = signed(4, 16)
    await withStore({ directory, unsignedOwner }, async (store) => {
      await store.put(entries)
      await assertHeld(store, entries, [UNSIGNED])
    })
    const path = join(directory, (await segmentNames(directory))[0] as string)
    const proofOf = new Map(entries.map(({ key, claims }) => [key, claims[0]?.proof]))
    await withStore({ directory, unsignedOwner, prove: async (key) => proofOf.get(key) }, async (store) => {
      await flip(path, (await readFile(path)).indexOf(UNSIGNED.proof) + 9)
      await assertHeld(store, entries, [UNSIGNED])
    })
  })
)

conversion.run()
