// limit: 120 s
import { mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type BlockKey, CairnError, pick, seeded } from '@cairn/core'
import { CarBlockIterator } from '@ipld/car'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DiskStore } from '../src/disk.ts'
import { openStore } from '../src/open.ts'
import { matches } from '../src/segments/verify.ts'
import { sampleBlock, sampleClaim, storeContract } from './conformance/contract.ts'
import { CAPACITY_BYTES, damage, entry, inScratch, segmentNames, withStore } from './scratch.ts'

const disk = suite('disk')

const attributes = storeContract(async (options) => {
  const directory = await mkdtemp(join(tmpdir(), 'cairn-store-'))
  let store = await openStore({ ...options, directory })
  return {
    store,
    reopen: async () => {
      await store.close()
      store = await openStore({ ...options, directory })
      return store
    },
    damage: (key) => damage(directory, key),
    close: async () => {
      await store.close()
      await rm(directory, { recursive: true })
    }
  }
})
for (const [description, check] of attributes) disk(description, check)

disk('every segment is a CAR file whose blocks other readers can read', () =>
  inScratch(async (directory) => {
    const entries = [0, 1, 100, 32 * 1024 - 1, 32 * 1024, 100_000, 2 * 1024 * 1024].map((size, i) =>
      entry(i, size)
    )
    await withStore({ directory }, async (store) => {
      await store.put(entries)
      await store.delete([entries[2]?.key as BlockKey])
    })
    const found = new Set<string>()
    for (const name of await segmentNames(directory)) {
      const reader = await CarBlockIterator.fromBytes(await readFile(join(directory, name)))
      assert.is((await reader.getRoots()).length, 1)
      for await (const { cid, bytes } of reader) {
        const key = Buffer.from(cid.multihash.bytes).toString('hex') as BlockKey
        assert.ok(matches(key, bytes), 'a section is what its CID says')
        found.add(key)
      }
    }
    for (const { key } of entries) assert.ok(found.has(key))
  })
)

disk('random puts, claims, deletes, compactions and rebuilds match a model', () =>
  inScratch(async (directory) => {
    const random = seeded(7)
    const model = new Map<BlockKey, Map<string, number>>()
    let store = await openStore({ directory, capacity: CAPACITY_BYTES })
    try {
      for (let round = 0; round < 60; round++) {
        await randomRound(store, { random, model, round })
        if (round % 12 !== 11) continue
        if (round % 24 === 11) await store.compactNow()
        await store.close()
        store = await openStore({ directory, capacity: CAPACITY_BYTES, rebuild: round % 36 === 23 })
        await compare(store, model)
      }
    } finally {
      await store.close()
    }
    await (await openStore({ directory, capacity: CAPACITY_BYTES, rebuild: true })).close()
    await withStore({ directory }, (again) => compare(again, model))
  })
)

interface Play {
  random: () => number
  model: Map<BlockKey, Map<string, number>>
  round: number
}

async function randomRound(store: DiskStore, { random, model, round }: Play): Promise<void> {
  const calls: Promise<void>[] = []
  for (let i = 0; i < 15; i++) {
    const keys = [...model.keys()]
    const key = keys[pick(random, keys.length)]
    const claim = sampleClaim(`0${pick(random, 5)}`, {
      sequence: pick(random, 100),
      proof: new Uint8Array(pick(random, 2000))
    })
    const roll = random()
    if (key === undefined || roll < 0.5) {
      const block = sampleBlock(100 * round + i, 8 * (1 + pick(random, random() < 0.1 ? 100_000 : 1000)))
      calls.push(
        store.put([{ ...block, claims: [claim] }]).then(() => {
          model.set(block.key, new Map([[claim.claimant, claim.sequence]]))
        })
      )
    } else if (roll < 0.75) {
      const claims = model.get(key) as Map<string, number>
      claims.set(claim.claimant, Math.max(claims.get(claim.claimant) ?? -1, claim.sequence))
      calls.push(store.put([{ key, claims: [claim] }]))
    } else {
      model.delete(key)
      calls.push(store.delete([key]))
    }
  }
  await Promise.all(calls)
}

async function compare(store: DiskStore, model: ReadonlyMap<BlockKey, Map<string, number>>): Promise<void> {
  assert.is(store.usage().blocks, model.size)
  for (const [key, claims] of model) {
    assert.ok((await store.get(key)) !== undefined, `${key} is there`)
    const held = (await store.stat(key))?.claims ?? []
    assert.equal(
      new Map(held.map(({ claimant, sequence }) => [claimant, sequence])),
      new Map([...claims].sort())
    )
  }
}

disk('a block keeps more claims than fit in one record', () =>
  inScratch(async (directory) => {
    const claims = Array.from({ length: 1000 }, (_, i) =>
      sampleClaim(i.toString(16).padStart(4, '0'), { proof: new Uint8Array(4000).fill(i) })
    )
    const { key, bytes } = sampleBlock(1)
    await withStore({ directory }, (store) => store.put([{ key, bytes, claims }]))
    for (const rebuild of [false, true]) {
      await withStore({ directory, rebuild }, async (store) =>
        assert.equal((await store.stat(key))?.claims, claims)
      )
    }
    for (const name of await segmentNames(directory)) {
      const reader = await CarBlockIterator.fromBytes(await readFile(join(directory, name)))
      for await (const section of reader) assert.ok(section.bytes.length <= 2 * 1024 * 1024)
    }
  })
)

disk('disk usage, including the index, never exceeds the capacity', () =>
  inScratch(async (directory) => {
    let most = 0
    await withStore({ directory }, async (store) => {
      for (let seed = 0, refused = 0; refused < 5; seed += 20) {
        const entries = Array.from({ length: 20 }, (_, i) => entry(seed + i, 60_000))
        await store.put(entries).catch((cause) => {
          isFull(cause)
          refused++
        })
        if (refused > 0) await store.delete(entries.map(({ key }) => key))
        most = Math.max(most, await bytesBelow(directory))
        assert.ok(store.usage().diskBytes <= CAPACITY_BYTES)
      }
    })
    assert.ok(most <= CAPACITY_BYTES, `${most} bytes on disk`)
    assert.ok(most > CAPACITY_BYTES / 2, 'and the capacity is made use of')
  })
)

disk('a store full of small blocks accepts tombstones until all are collected', () =>
  inScratch(async (directory) => {
    await withStore({ directory }, async (store) => {
      const proof = (seed: number) => Buffer.alloc(650, `${seed} `) // the proof size of a whole change
      const claim = (seed: number, output = {}) => [sampleClaim('01', { proof: proof(seed), ...output })]
      let held: BlockKey[] = []
      for (let seed = 0; held.length === seed; seed += 100) {
        const blocks = Array.from({ length: 100 }, (_, i) => sampleBlock(seed + i, 4_096))
        const entries = blocks.map((block, i) => ({ ...block, claims: claim(seed + i) }))
        await store.put(entries).then(() => held.push(...blocks.map(({ key }) => key)), isFull)
      }
      const over = new Map(held.map((key, i) => [key, claim(i, { sequence: 2, live: false })]))
      let refused = 0
      for (const limitMs = Date.now() + 60_000; held.length > 0;) {
        assert.ok(Date.now() < limitMs, `${held.length} are left`)
        const ends = held.map((key) => ({ key, claims: over.get(key) ?? [] }))
        await store.put(ends).catch((cause) => {
          isFull(cause)
          refused++
        })
        await store.collect(ends).catch(isFull)
        const heads = await store.heads(held)
        held = held.filter((_, i) => heads[i] !== undefined)
        if (held.length === ends.length) await new Promise((resolve) => setTimeout(resolve, 20))
      }
      assert.ok(refused > 0, 'not all at once')
    })
  })
)

function isFull(cause: unknown): void {
  if (!CairnError.is(cause, 'FULL')) throw cause
}

async function bytesBelow(directory: string): Promise<number> {
  let bytes = 0
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    bytes += await stat(join(entry.parentPath, entry.name)).then(
      ({ size }) => size,
      () => 0 // LevelDB removed it meanwhile
    )
  }
  return bytes
}

disk('getMany returns results in request order, including missing blocks', () =>
  inScratch((directory) =>
    withStore({ directory }, async (store) => {
      const entries = Array.from({ length: 40 }, (_, i) => entry(i, 3000))
      await store.put(entries)
      const requested = [...entries.toReversed(), entry(999)]
      const got = await store.getMany(requested.map(({ key }) => key))
      assert.equal(got, [...entries.toReversed().map(({ bytes }) => bytes), undefined])
    })
  )
)

disk.run()
