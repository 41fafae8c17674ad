import { type Block, fileBlocks } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isLeaf } from '../../src/blocks/dag.ts'
import { forEachSizedBlock } from '../../src/blocks/sized-blocks.ts'
import type { Shell } from '../../src/shell/shell.ts'

const dag = suite('sized blocks')

/** A file of three leaves, the last of which is short; the root comes last. */
async function aFile(): Promise<Block[]> {
  const blocks: Block[] = []
  const source = [1, 2, 3].map((fill) => new Uint8Array(fill === 3 ? 50 : 100).fill(fill))
  for await (const { cid, bytes } of fileBlocks(source, { chunkBytes: 100 }))
    blocks.push({ cid, bytes: bytes.slice() })
  return blocks
}

dag('the size of each block is known, and no leaf is read for it', async () => {
  const blocks = await aFile()
  const root = blocks.at(-1) as Block
  const read: CID[] = []
  const get = async (cid: CID): Promise<Uint8Array> => {
    read.push(cid)
    const found = blocks.find((block) => block.cid.equals(cid))
    if (found === undefined) throw new CairnError('NO_PROVIDER', 'nobody has it')
    return found.bytes
  }
  const shell = { reads: { get }, home: { path: 'unused' } } as unknown as Shell
  const sizesBelow = async (cid: CID) => {
    const sizes: (number | undefined)[] = []
    await forEachSizedBlock(shell, cid, {}, async ({ size }) => void sizes.push(size))
    return sizes
  }
  assert.equal(await sizesBelow(root.cid), [root.bytes.length, 100, 100, 50])
  assert.equal(read.filter(isLeaf), [])
  const [leaf] = blocks as [Block]
  assert.equal(await sizesBelow(leaf.cid), [100], 'of a leaf alone nothing else tells it')
  blocks.pop()
  assert.equal(await sizesBelow(root.cid), [undefined], 'below what nobody gives nothing is reached')
})

dag.run()
