// beside others
// campaign
/** The comparisons of trees, with which a commit claims only what is new, against plain walks. */
import { dagBlocks, type TreeEntry, treeBlocks } from '@cairn/blocks'
import { sharedBlocks, treeSize } from '@cairn/node'
import type { CID } from 'multiformats/cid'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createRandom } from '../simulation/machine/random.ts'
import { sampleOf } from '../support/campaign.ts'
import { drawVersions, type Files } from '../support/edits.ts'

const SEEDS = sampleOf(15, 500)
const VERSIONS = 10
const LAYOUT = { chunkBytes: 32, linksPerNode: 2 }
const SHAPE = { files: 6, fileBytes: [32, 100] }

function createStore() {
  const stored = new Map<string, Uint8Array>()
  const get = async (cid: CID) => stored.get(`${cid}`)!
  return {
    get,
    async add(files: Files): Promise<CID> {
      const entryOf = (path: string): TreeEntry => ({
        type: 'file',
        path: path.split('/'),
        content: [files[path]!]
      })
      const blocks = treeBlocks(Object.keys(files).sort().map(entryOf), LAYOUT)
      for (;;) {
        const { done, value } = await blocks.next()
        if (done === true) return value.cid
        stored.set(`${value.cid}`, new Uint8Array(value.bytes))
      }
    },
    async walk(root: CID, skip = (_: CID) => false): Promise<string[]> {
      const found: string[] = []
      for await (const { cid } of dagBlocks(root, get, { skip, unread: true })) found.push(`${cid}`)
      return found
    }
  }
}

test('a comparison skips only blocks of the previous tree, and gives the size of the new one', async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const { get, add, walk } = createStore()
    const versions = drawVersions(VERSIONS, createRandom(`tree differences ${seed}`), SHAPE)
    const roots = await Promise.all(versions.map(add))
    for (const [i, root] of roots.slice(1).entries()) {
      const base = roots[i]!
      const added = await walk(root, (await sharedBlocks(get, [root], [base])).has)
      const claimed = new Set([...(await walk(base)), ...added])
      const unclaimed = (await walk(root)).filter((cid) => !claimed.has(cid))
      assert.equal(unclaimed, [], `seed ${seed}`)
      const size = (await treeSize(get, base))!
      assert.equal(await treeSize(get, root, { tree: base, size }), await treeSize(get, root), `seed ${seed}`)
    }
  }
})

test.run()
