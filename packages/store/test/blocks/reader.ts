import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type BlockKey, CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Files } from '../../src/segments/files.ts'
import { sampleClaim } from '../conformance/samples.ts'
import { damage, entry, failed, flip, inScratch, segmentNames, withStore } from '../scratch.ts'

const reader = suite('Reader')

reader('concurrent reads of a corrupt copy report its loss once', () =>
  inScratch(async (directory) => {
    const lost: [BlockKey, number | undefined][] = []
    await withStore({ directory, onLost: (...one) => lost.push(one) }, async (store) => {
      await store.put([
        { ...entry(1, 50_000), claims: [sampleClaim('01', { replicas: 5 })] },
        entry(2, 50_000)
      ])
      await damage(directory, entry(1, 50_000).key)
      const got = await Promise.all(Array.from({ length: 10 }, () => store.get(entry(1, 50_000).key)))
      assert.equal(got, new Array(10).fill(undefined))
      assert.equal(lost, [[entry(1, 50_000).key, 5]])
      assert.is(store.usage().blocks, 1)
    })
    await withStore({ directory, rebuild: true }, async (store) => {
      assert.is(await store.stat(entry(1, 50_000).key), undefined, 'a rebuild does not bring it back')
    })
  })
)

reader('a repeated put rewrites a block whose corrupt copy could not be deleted', () =>
  inScratch(async (directory) => {
    const block = entry(1, 50_000)
    await withStore({ directory }, async (store) => {
      await store.put([block])
      await damage(directory, block.key)
      const { append } = Files.prototype
      Files.prototype.append = () => Promise.reject(failed('EMFILE'))
      assert.is(await store.get(block.key), undefined)
      Files.prototype.append = append
      const claim = { key: block.key, claims: [sampleClaim('02')] }
      assert.ok(CairnError.is(await store.put([claim]).catch((cause) => cause), 'NOT_FOUND'))
      await store.put([block])
      assert.equal(await store.get(block.key), block.bytes)
      assert.is(store.usage().blocks, 1)
    })
    await withStore({ directory, rebuild: true }, async (store) => {
      assert.equal(await store.get(block.key), block.bytes)
    })
  })
)

reader('a block with a corrupt proof counts as lost', () =>
  inScratch(async (directory) => {
    const lost: BlockKey[] = []
    const proof = new Uint8Array(500).fill(0xc5)
    await withStore({ directory, onLost: (key) => lost.push(key) }, async (store) => {
      await store.put([{ ...entry(1), claims: [sampleClaim('01', { proof })] }, entry(2)])
      const path = join(directory, (await segmentNames(directory))[0] as string)
      await flip(path, (await readFile(path)).indexOf(proof) + 100)
      assert.is(await store.stat(entry(1).key), undefined)
      assert.equal(lost, [entry(1).key])
      assert.ok(await store.stat(entry(2).key))
    })
  })
)

reader('the caller owns the returned bytes', () =>
  inScratch((directory) =>
    withStore({ directory }, async (store) => {
      await store.put([entry(1, 1000)])
      const [one, two] = await store.getMany([entry(1, 1000).key, entry(1, 1000).key])
      one?.fill(0)
      assert.equal(two, entry(1, 1000).bytes)
      assert.not(Buffer.isBuffer(two), "a Buffer's slice is no copy")
    })
  )
)

reader.run()
