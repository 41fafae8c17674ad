// limit: 180 s
import { randomBytes } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf, keyOf } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { Store } from '@cairn/store'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readIfExists } from '../../src/base/files.ts'
import { otherNodes } from '../../src/blocks/lost-blocks.ts'
import { collectGarbage } from '../../src/health/gc.ts'
import { createBlockBacklog } from '../../src/home/block-backlog.ts'
import { cryptoOf, openIdentity } from '../../src/home/identity.ts'
import { openRefFiles } from '../../src/home/ref-files.ts'
import { temporary } from '../support/home.ts'
import { eventually, openNodes, sameBytes, shellOf } from '../support/nodes.ts'
import { putObjects } from '../support/objects.ts'
import { scoped } from '../support/scope.ts'

const gc = suite('gc --now')

async function filesWith(home: string, content: Buffer): Promise<string[]> {
  const found: string[] = []
  for (const entry of await readdir(home, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    if (entry.isFile() && (await readIfExists(path))?.includes(content.subarray(0, 64))) found.push(path)
  }
  return found
}

gc(
  'deleted objects leave every file of every node, although most of the open segment is live',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const [inlined, large, retained] = [randomBytes(1_000), randomBytes(300_000), randomBytes(3_000_000)]
    const homes = net.nodes.map((_, i) => net.home(i))
    const copiesOf = async (content: Buffer) =>
      (await Promise.all(homes.map((home) => filesWith(home, content)))).flat()
    await net.at(0).buckets.create('photos')
    await putObjects(net.at(0), 'photos', { large, retained })
    await putObjects(net.at(1), 'photos', { inlined })
    for (const content of [inlined, large]) assert.ok((await copiesOf(content)).length > 0)
    await net.at(2).buckets.change('photos', [{ key: 'inlined' }, { key: 'large' }])

    let left: string[] = []
    const isGone = async (): Promise<boolean> => {
      await Promise.all(net.nodes.map((node) => node.gc({ now: true })))
      left = [...(await copiesOf(inlined)), ...(await copiesOf(large))]
      return left.length === 0
    }
    await eventually(isGone, () => `deleted data is still in ${left.join(', ')}`)
    assert.ok(sameBytes(await (await net.at(0).client.get('photos/retained')).bytes(), retained))
  })
)

for (const subject of ['fold-now', 'release-now']) {
  gc(
    `it names a node that fails the ${subject} request`,
    scoped(async (use) => {
      const net = use(await openNodes(2))
      assert.is((await net.at(0).gc({ now: true })).failedNodes, undefined)
      shellOf(net.at(1)).rpcHandlers.set(subject, () => Promise.reject(new CairnError('BUSY', 'injected')))
      assert.equal((await net.at(0).gc({ now: true })).failedNodes, [net.at(1).name])
    })
  )
}

gc(
  'it names a collector that cannot write tombstones, and frees the data once that can',
  scoped(async (use) => {
    const node = use(await openNodes(1)).at(0)
    const { uploads } = shellOf(node)
    const { claim } = uploads
    await node.buckets.create('photos')
    await putObjects(node, 'photos', { large: randomBytes(300_000) })
    uploads.claim = (upload, keys, options) =>
      options.claim?.live === false
        ? Promise.reject(new CairnError('DISK_FAILED', 'injected'))
        : claim(upload, keys, options)
    await node.buckets.change('photos', [{ key: 'large' }])
    assert.equal((await node.gc({ now: true })).failedNodes, [node.name])
    uploads.claim = claim
    const { failedNodes, bytes } = await node.gc({ now: true })
    assert.equal([failedNodes, bytes >= 300_000], [undefined, true])
  })
)

gc(
  'it names an offline node only if some work remains',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const shell = shellOf(net.at(0))
    const { name } = net.at(2)
    await eventually(async () => shell.core.refs.roster?.nodes.size === 3, 'all nodes are on the roster')
    await net.at(2).stop()
    await eventually(async () => otherNodes(shell).offline.length === 1, 'the node is offline')
    assert.is((await net.at(0).gc({ now: true })).failedNodes, undefined)
    shellOf(net.at(1)).rpcHandlers.set('fold-now', () => Promise.reject(new CairnError('BUSY', 'injected')))
    assert.equal((await net.at(0).gc({ now: true })).failedNodes, [net.at(1).name, name])
  })
)

gc(
  'it reports the bytes that compaction has left',
  scoped(async (use) => {
    const shell = shellOf(use(await openNodes(1)).at(0))
    const done = async () => ({ isComplete: true, failed: [] })
    const deps = { ...shell, foldAll: done, release: done, purge: async () => 4_096 }
    assert.is((await collectGarbage(deps, { now: true })).uncompactedBytes, 4_096)
  })
)

gc(
  'it reports folds, tombstones, new garbage and compaction that outlast its wait',
  scoped(async (use) => {
    const shell = shellOf(use(await openNodes(1)).at(0))
    const progress = (isComplete: boolean) => async () => ({ isComplete, failed: [] })
    const deps = { ...shell, foldAll: progress(true), release: progress(true), purge: async () => 0 }
    const isInProgress = async (slow: Partial<typeof deps>) =>
      (await collectGarbage({ ...deps, ...slow }, { now: true }, 1)).inProgress
    assert.is(await isInProgress({}), undefined)
    assert.is(await isInProgress({ foldAll: progress(false) }), true)
    assert.is(await isInProgress({ release: progress(false) }), true)
    let blocks = 0
    const growing = Object.assign(Object.create(shell.store), {
      endedTotal: () => ({ blocks: ++blocks, bytes: 0 })
    })
    assert.is(await isInProgress({ store: growing }), true)
    assert.is(await isInProgress({ purge: () => new Promise(() => {}) }), true)
  })
)

gc(
  'a stored block leaves the write-ahead log although other blocks remain in it',
  scoped(async (use) => {
    const { path } = use(await temporary())
    const [stored, waiting] = [true, false].map((isHolder) => {
      const bytes = randomBytes(isHolder ? 10_000 : 100)
      const claim = { claimant: '00', sequence: 1, live: true, replicas: 1, proof: new Uint8Array() }
      return { key: keyOf(cidOf(bytes)), bytes, claim, isHolder }
    })
    assert.ok(stored && waiting)
    const put: Store['put'] = async (entries) => {
      if (entries.some(({ key }) => key === waiting.key)) throw new CairnError('FULL', 'full')
    }
    const backlog = createBlockBacklog({ put }, { stored() {}, log() {} })
    const crypto = cryptoOf(await openIdentity(join(path, 'key')))
    const files = await openRefFiles(path, '00'.repeat(16), crypto, () => {}, backlog)
    try {
      await Promise.all([files.logBlocks('record', [stored, waiting]), backlog.flush()])
      await eventually(async () => (await filesWith(path, stored.bytes)).length === 0, 'the log is rotated')
      await eventually(async () => (await filesWith(path, waiting.bytes)).length > 0, 'the other block stays')
    } finally {
      await files.close()
    }
  })
)

gc.run()
