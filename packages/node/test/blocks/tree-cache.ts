import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Block, cidOf, encodeDirectory, keyOf } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openTreeCache, readsWithCache, uploadsWithCache } from '../../src/blocks/tree-cache.ts'
import { evictFromTreeCache } from '../../src/names/tree-cache-eviction.ts'
import type { Reads } from '../../src/shell/reads.ts'
import type { Shell } from '../../src/shell/shell.ts'
import type { Uploads } from '../../src/shell/uploads.ts'

const test = suite('tree cache')

function leaf(fill: number, length = 100): Block {
  const bytes = new Uint8Array(length).fill(fill)
  return { cid: cidOf(bytes), bytes }
}

function folder(...children: Block[]): Block {
  const bytes = encodeDirectory(children.map(({ cid }, i) => ({ name: `${i}`, cid: cid.bytes, size: 1 })))
  return { cid: cidOf(bytes, { codec: 'dag-pb' }), bytes }
}

function setUp(home: string, bytesMax: number) {
  const network = { isAnyOffline: true, online: [] as Block[] }
  const warnings: string[] = []
  const cache = openTreeCache({
    home,
    bytesMax,
    log: (_, text) => void warnings.push(text),
    isEnabled: () => true,
    isAnyNodeOffline: () => network.isAnyOffline
  })
  const get = async (cid: CID): Promise<Uint8Array> => {
    const found = network.online.find((block) => block.cid.equals(cid))
    if (found === undefined) throw new CairnError('NO_PROVIDER', 'nobody has it')
    return found.bytes
  }
  const reads = readsWithCache({ get } as Reads, cache)
  const uploads = uploadsWithCache({ put: async () => 'stored' } as unknown as Uploads, cache)
  const shell = { home: { path: home }, reads, store: { get: async () => undefined } } as unknown as Shell
  const isReadable = ({ cid }: Block, from = reads) => from.get(cid).then(Boolean, () => false)
  return {
    home,
    network,
    warnings,
    cache,
    reads,
    isReadable,
    readable: (...blocks: Block[]) => Promise.all(blocks.map((block) => isReadable(block))),
    put: (...blocks: Block[]) => uploads.put('', blocks),
    pass: (...roots: Block[]) =>
      evictFromTreeCache(
        shell,
        cache,
        roots.map(({ cid }) => [cid])
      )
  }
}

async function withCache(work: (parts: ReturnType<typeof setUp>) => Promise<void>, bytesMax = 1e6) {
  const parts = setUp(await mkdtemp(join(tmpdir(), 'tree-cache-')), bytesMax)
  try {
    await work(parts)
  } finally {
    await parts.cache.table.close()
    await rm(parts.home, { recursive: true })
  }
}

test('folders that were written or read stay readable while a node is offline, and files do not', () =>
  withCache(async ({ network, reads, put, readable, isReadable }) => {
    const [file, other] = [leaf(1), leaf(2)]
    const [written, read] = [folder(file), folder(other)]
    await put(file, written)
    network.online = [other, read]
    await readable(other, read)
    network.online = []
    assert.equal(await readable(written, read, file, other), [true, true, false, false])
    assert.not(await isReadable(written, reads.uncached))
    network.isAnyOffline = false
    assert.equal(await readable(written, read), [false, false])
  }))

test('a corrupt block is dropped, and cached again by the next read', () =>
  withCache(async ({ network, cache, readable }) => {
    const block = folder(leaf(1))
    await cache.write({ add: new Map([[keyOf(block.cid), folder(leaf(2)).bytes]]) })
    assert.equal(await readable(block), [false])
    network.online = [block]
    await readable(block)
    network.online = []
    assert.equal(await readable(block), [true])
  }))

test('a cache that cannot be written fails no put, and works once it can', () =>
  withCache(async ({ home, warnings, put, readable }) => {
    const block = folder(leaf(1))
    await writeFile(join(home, 'tree-cache'), 'no directory')
    assert.is(await put(block), 'stored')
    assert.match(warnings.join(), /the cache of folders failed/)
    await rm(join(home, 'tree-cache'))
    await put(block)
    assert.equal(await readable(block), [true])
  }))

test('the fourth pass evicts what no record retains, and leaves all below a retained root', () =>
  withCache(async ({ cache, put, pass, readable }) => {
    const encrypted = leaf(1)
    const inner = folder(encrypted)
    const [root, removed] = [folder(inner), folder(inner, leaf(2))]
    await cache.add([encrypted])
    await put(inner, root)
    const { bytes } = await cache.table.totals()
    await put(removed)
    for (let i = 0; i < 3; i++) await pass(root)
    assert.equal(await readable(removed), [true])
    await pass(root)
    assert.equal(await readable(removed, root, inner, encrypted), [false, true, true, true])
    assert.is((await cache.table.totals()).bytes, bytes)
  }))

test('a full cache accepts nothing until a pass, which prefers the first roots', () =>
  withCache(async ({ cache, put, pass, readable }) => {
    const [large, small] = [leaf(1, 7_500), leaf(2, 2_500)]
    const [current, earlier, next] = [folder(large), folder(small), folder(large, small)]
    await cache.add([large, small, current, earlier])
    await put(next)
    assert.equal(await readable(next), [false])
    await pass(current, earlier)
    await put(next)
    assert.equal(await readable(current, large, earlier, small, next), [true, true, false, false, true])
  }, 10_000))

test.run()
