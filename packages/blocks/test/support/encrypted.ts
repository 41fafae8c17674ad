/** In-memory encrypted trees, as an encrypted put sends them. */
import {
  type Block,
  createCdc,
  createPacker,
  createSealer,
  createSealQueue,
  keyFor,
  type Root,
  type SealerOptions,
  type TreeEntry,
  treeBlocks
} from '../../src/index.ts'
import { collect } from './dag.ts'

export function putEncrypted(tree: readonly TreeEntry[], secret: Uint8Array): ReturnType<typeof collect> {
  return collect(encrypted(treeBlocks(tree), secret))
}

/** Version 2, as `chunker: 'cdc'` writes it for a tree without small files. */
export function putCompressed(
  tree: readonly TreeEntry[],
  secret: Uint8Array,
  compresses: SealerOptions['compresses'] = async () => true
): ReturnType<typeof collect> {
  const chunker = createCdc({ key: keyFor(secret, 'chunks') }).chunker()
  return collect(encrypted(treeBlocks(tree, { chunker }), secret, { compresses }))
}

/** Version 3. */
export function putPacked(tree: readonly TreeEntry[], secret: Uint8Array): ReturnType<typeof collect> {
  async function* packed(): AsyncGenerator<Block, Root> {
    const sealer = createSealer(secret, { compresses: async () => true })
    const queue = createSealQueue()
    const layout = createPacker(secret, sealer, { queue, packs: async () => true })
    const blocks = treeBlocks(tree, { layout })
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) {
      const isTaken = await layout.take(next.value)
      for (let page = layout.queuePage(); page !== undefined; page = layout.queuePage()) await page
      yield* copied(queue.runAll())
      if (!isTaken) yield* copied(sealer.seal(next.value))
    }
    return yield* copied(sealer.end(next.value))
  }
  return collect(packed())
}

async function* encrypted(
  blocks: AsyncGenerator<Block, Root>,
  secret: Uint8Array,
  options?: SealerOptions
): AsyncGenerator<Block, Root> {
  const sealer = createSealer(secret, options)
  let next = await blocks.next()
  for (; next.done !== true; next = await blocks.next()) yield* copied(sealer.seal(next.value))
  return yield* copied(sealer.end(next.value))
}

/** Copies each block, because its buffer is reused for the next. */
async function* copied<T>(blocks: AsyncGenerator<Block, T>): AsyncGenerator<Block, T> {
  let next = await blocks.next()
  for (; next.done !== true; next = await blocks.next())
    yield { cid: next.value.cid, bytes: next.value.bytes.slice() }
  return next.value
}
