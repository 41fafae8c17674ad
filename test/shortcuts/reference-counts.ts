// beside others
// campaign
/** The collector's incremental reference counts against a plain walk of the retained trees. */
import { createHash } from 'node:crypto'
import { runTask } from '@cairn/blocks'
import {
  type BlockKey,
  type BlockLink,
  CairnError,
  type ClaimedBlocks,
  type CollectorLimits,
  collectTrees,
  createMemoryIndex,
  RAW_CODEC,
  type ReferenceIndex,
  type Task
} from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createRandom, type Random } from '../simulation/machine/random.ts'
import { sampleOf } from '../support/campaign.ts'
import { drawVersions, type Files } from '../support/edits.ts'

const SEEDS = sampleOf(100, 2_000)
const VERSIONS = 20
const CHUNK_BYTES = 32
const SHAPE = { files: 6, fileBytes: [CHUNK_BYTES, 3 * CHUNK_BYTES] }
const DAG_PB_CODEC = 0x70

// biome-ignore lint/correctness/useYield: a task that never waits
function* now<T>(value: T): Task<T> {
  return value
}

/** Merkle trees of folders, with their links in memory. */
function createTrees() {
  const links = new Map<BlockKey, readonly BlockLink[]>()
  const keyOf = (content: string | Buffer) =>
    `1220${createHash('sha256').update(content).digest('hex')}` as BlockKey
  const node = (names: readonly string[], children: readonly BlockLink[]): BlockLink => {
    const key = keyOf(JSON.stringify([names, children]))
    links.set(key, children)
    return { key, codec: DAG_PB_CODEC }
  }
  const file = (bytes: Buffer): BlockLink => {
    const chunks = Array.from({ length: Math.ceil(bytes.length / CHUNK_BYTES) }, (_, i) => ({
      key: keyOf(bytes.subarray(i * CHUNK_BYTES, (i + 1) * CHUNK_BYTES)),
      codec: RAW_CODEC
    }))
    return chunks.length === 1 ? chunks[0]! : node([], chunks)
  }
  const add = (files: Files, folder = ''): BlockLink => {
    const paths = Object.keys(files).filter((path) => path.startsWith(folder))
    const names = [...new Set(paths.map((path) => path.slice(folder.length).split('/')[0]!))].sort()
    const entry = (path: string) => (path in files ? file(files[path]!) : add(files, `${path}/`))
    return node(
      names,
      names.map((name) => entry(folder + name))
    )
  }
  const walk = (roots: readonly BlockLink[]): BlockKey[] =>
    roots.flatMap(({ key }) => [key, ...walk(links.get(key) ?? [])])
  return { links, add, walk }
}

/** Small limits make small trees span several batches. */
function drawLimits({ below }: Random): CollectorLimits {
  return {
    readNodes: 1 + below(32),
    bufferEntries: 1 + below(500),
    windowBlocks: 1 + below(50),
    batchBlocks: 4
  }
}

async function playSeed(seed: number): Promise<void> {
  const random = createRandom(`reference counts ${seed}`)
  const [trees, limits] = [createTrees(), drawLimits(random)]
  const statesMax = 1 + random.below(3)
  const failureRate = random.pick([0, 0, 0.03])
  const claimed = new Set<BlockKey>()
  const offline = new CairnError('NO_PROVIDER', 'offline')
  const blocks: ClaimedBlocks = {
    links: (nodes) =>
      now(nodes.map(({ key }) => (random.fraction() < failureRate ? offline : trees.links.get(key)!))),
    areTombstoned: (keys) => now(keys.map((key) => !claimed.has(key))),
    isLost: () => now(false),
    tombstone: (keys) => now(void keys.map((key) => claimed.delete(key)))
  }
  const index: ReferenceIndex = {
    ...createMemoryIndex(),
    reset: (reason) => now(assert.unreachable(`seed ${seed}: ${reason}`))
  }
  const retained: BlockLink[] = []
  let released: BlockLink[] = []
  for (const files of drawVersions(VERSIONS, random, SHAPE)) {
    retained.unshift(trees.add(files))
    released.push(...retained.splice(statesMax))
    const reached = new Set(trees.walk(retained))
    for (const key of reached) claimed.add(key)
    // Some states come and go between two collections.
    if (random.below(4) === 0) continue
    try {
      await runTask(collectTrees({ released, retained, isDamaged: false }, { blocks, index, limits }))
      released = []
    } catch (error) {
      if (error !== offline) throw error
    }
    const lost = [...reached].filter((key) => !claimed.has(key))
    assert.equal(lost, [], `seed ${seed}: retained blocks were released`)
    if (released.length === 0) assert.is(claimed.size, reached.size, `seed ${seed}: blocks have leaked`)
  }
}

test('the collector releases exactly the blocks that no retained state reaches', async () => {
  for (let seed = 1; seed <= SEEDS; seed++) await playSeed(seed)
})

test.run()
