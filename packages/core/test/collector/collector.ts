import { createHash } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type BlockKey,
  type BlockLink,
  CairnError,
  type ClaimedBlocks,
  type CollectorLimits,
  collectTrees,
  createMemoryIndex,
  type MemoryIndex,
  RAW_CODEC,
  type ReferenceIndex,
  type Task,
  type TreeCollection
} from '../../src/index.ts'

const SMALL: CollectorLimits = { readNodes: 4, bufferEntries: 200, windowBlocks: 100, batchBlocks: 1_000 }

// biome-ignore lint/correctness/useYield: a task that never waits
function* now<T>(value: T): Task<T> {
  return value
}

/** Trees in memory, and a collector for them that counts its work. */
function createStore() {
  const graph = new Map<BlockKey, readonly BlockLink[] | CairnError>()
  const leaf = (text: string): BlockLink => {
    return { key: `1220${createHash('sha256').update(text).digest('hex')}` as BlockKey, codec: RAW_CODEC }
  }
  const node = (links: readonly BlockLink[]): BlockLink => {
    const { key } = leaf(`node ${links.map((link) => link.key)}`)
    graph.set(key, links)
    return { key, codec: 0x70 }
  }
  const tree = (links: readonly BlockLink[], fanOut = 100): BlockLink => {
    if (links.length <= fanOut) return node(links)
    const count = Math.ceil(links.length / fanOut)
    return tree(
      Array.from({ length: count }, (_, i) => node(links.slice(i * fanOut, (i + 1) * fanOut))),
      fanOut
    )
  }
  const memory = createMemoryIndex()
  const collect = (
    released: BlockLink[],
    retained: BlockLink[],
    limits?: CollectorLimits,
    more: Pick<TreeCollection, 'next' | 'abandoned'> = {}
  ) => {
    const work = {
      blocksRead: 0,
      rowsRead: 0,
      rowsWritten: 0,
      largestBatch: 0,
      tombstones: [] as BlockKey[][]
    }
    const blocks: ClaimedBlocks = {
      links(nodes) {
        work.blocksRead += nodes.length
        return now(nodes.map(({ key }) => graph.get(key) ?? []))
      },
      areTombstoned: (keys) => now(keys.map(() => false)),
      isLost: () => now(false),
      tombstone: (keys) => now(void work.tombstones.push([...keys]))
    }
    const write: MemoryIndex['write'] = (rows) => {
      work.rowsWritten += rows.size
      work.largestBatch = Math.max(work.largestBatch, rows.size)
      return memory.write(rows)
    }
    const read: MemoryIndex['read'] = (keys) => {
      work.rowsRead += keys.length
      return memory.read(keys)
    }
    const index: ReferenceIndex = { ...memory, read, write }
    const ports = { blocks, index, ...(limits && { limits }) }
    assert.ok(collectTrees({ released, retained, ...more, isDamaged: false }, ports).next().done)
    return work
  }
  const leaves = (count: number) => Array.from({ length: count }, (_, i) => leaf(`${i}`))
  return { graph, leaf, leaves, node, tree, memory, collect }
}

const collector = suite('collector')

collector('freeing one leaf costs the same in a tree of ten times the size', () => {
  const [small, large] = [1_000, 10_000].map((count) => {
    const { leaf, leaves, tree, collect } = createStore()
    const before = tree(leaves(count))
    collect([leaf('earlier')], [before])
    const { blocksRead, rowsRead, rowsWritten, tombstones } = collect(
      [before],
      [tree(leaves(count).with(7, leaf('new')))]
    )
    assert.equal(tombstones[0], [leaf('7').key])
    return { blocksRead, rowsRead, rowsWritten, tombstones: tombstones.flat().length }
  })
  assert.equal(small, { blocksRead: 4, rowsRead: 27, rowsWritten: 15, tombstones: 3 })
  assert.equal(large, small)
})

collector('roots that are released long after they were replaced give each block one tombstone', () => {
  const { leaves, tree, collect } = createStore()
  const all = leaves(200)
  const roots = Array.from({ length: 20 }, (_, i) => tree(all.slice(10 * i), 10))
  const ended = roots
    .slice(0, -1)
    .flatMap((root, i) =>
      collect([root], [roots[Math.min(19, i + 8)] as BlockLink], SMALL, { next: roots[i + 1] })
    )
    .flatMap(({ tombstones }) => tombstones.flat())
  assert.equal(
    all.map(({ key }) => ended.filter((one) => one === key).length),
    all.map((_, i) => (i < 190 ? 1 : 0))
  )
})

collector('a root that a later collection releases again costs nothing until then', () => {
  const { leaves, tree, collect } = createStore()
  const [before, after] = [tree(leaves(200)), tree(leaves(199))]
  const { rowsRead, rowsWritten, tombstones } = collect([before], [after], SMALL, { next: before })
  assert.equal([rowsRead, rowsWritten, tombstones], [0, 0, []])
})

collector(
  'a tree that was retained after its collection is collected again, although its root has a tombstone',
  () => {
    const { graph, leaf, node, memory } = createStore()
    const [fallback, later, latest] = [node([leaf('a')]), node([leaf('a'), leaf('b')]), node([leaf('b')])]
    const ended = new Set<BlockKey>()
    const blocks: ClaimedBlocks = {
      links: (nodes) => now(nodes.map(({ key }) => graph.get(key) ?? [])),
      areTombstoned: (keys) => now(keys.map((key) => ended.has(key))),
      isLost: () => now(false),
      tombstone: (keys) => now(void keys.map((key) => ended.add(key)))
    }
    const isLeafEndedBy = (trees: Omit<TreeCollection, 'isDamaged'>): boolean => {
      assert.ok(collectTrees({ ...trees, isDamaged: false }, { blocks, index: memory }).next().done)
      return ended.has(leaf('a').key)
    }
    assert.not(isLeafEndedBy({ released: [fallback], retained: [later] }))
    assert.not(isLeafEndedBy({ released: [later], retained: [fallback, latest] }))
    assert.not(isLeafEndedBy({ released: [fallback], retained: [latest] }))
    assert.ok(isLeafEndedBy({ released: [fallback], unfinished: [fallback], retained: [latest] }))
  }
)

collector('an unreadable node keeps only its ancestors claimed', () => {
  const { graph, leaf, node, memory } = createStore()
  const [lost, intact] = [node([leaf('a')]), node([leaf('b')])]
  const root = node([node([lost]), intact])
  graph.set(lost.key, new CairnError('NO_PROVIDER', 'lost'))
  const ended: BlockKey[] = []
  const blocks: ClaimedBlocks = {
    links: (nodes) => now(nodes.map(({ key }) => graph.get(key) ?? [])),
    areTombstoned: (keys) => now(keys.map(() => false)),
    isLost: () => now(false),
    tombstone: (keys) => now(void ended.push(...keys))
  }
  const collection = { released: [root], retained: [], isDamaged: false }
  assert.throws(() => collectTrees(collection, { blocks, index: memory }).next(), /lost/)
  assert.equal(ended, [leaf('b').key, intact.key])
})

collector('the blocks of an abandoned upload end, unless a retained root or the next one has them', () => {
  const { leaf, node, collect } = createStore()
  const abandoned = ['lost', 'retained', 'next'].map((text) => leaf(text).key)
  const { tombstones } = collect([], [node([leaf('retained')])], SMALL, {
    abandoned,
    next: node([leaf('next')])
  })
  assert.equal(tombstones.flat(), [leaf('lost').key])
})

collector('an unreadable next root does not stop a collection', () => {
  const { graph, leaf, node, collect } = createStore()
  const [released, next] = [node([leaf('a')]), node([leaf('a'), leaf('b')])]
  graph.set(next.key, new CairnError('NO_PROVIDER', 'never stored'))
  const { tombstones } = collect([released], [node([leaf('c')])], SMALL, { next })
  assert.equal(tombstones.flat(), [leaf('a').key, released.key])
})

collector('a node that an interrupted update left unexpanded still retains the leaves far below it', () => {
  const { graph, leaf, node, collect } = createStore()
  const links = [node([leaf('a')])]
  const unread = node(links)
  const shared = node([unread])
  graph.set(unread.key, new CairnError('TIMEOUT', 'offline'))
  const stepwise = { ...SMALL, readNodes: 1, bufferEntries: 0 }
  assert.throws(() => collect([leaf('earlier')], [node([unread, shared])], stepwise), /offline/)
  graph.set(unread.key, links)
  assert.equal(collect([leaf('a')], [node([shared])]).tombstones, [])
})

collector('the limits bound each batch, however large the trees are', () => {
  const { leaves, tree, collect } = createStore()
  const all = leaves(4_000)
  const { largestBatch, tombstones } = collect([tree(all, 10)], [tree(all.slice(0, 2_000), 10)], SMALL)
  assert.ok(largestBatch <= SMALL.bufferEntries + 100, `${largestBatch} rows`)
  assert.ok(tombstones.every(({ length }) => length <= SMALL.windowBlocks + 10))
  const freed = new Set(tombstones.flat())
  assert.equal(
    all.map(({ key }) => freed.has(key)),
    all.map((_, i) => i >= 2_000)
  )
})

collector('a subtree that spans several windows is not walked once per link', () => {
  const { leaf, leaves, node, tree, collect } = createStore()
  let root = tree(leaves(1_000), 10)
  for (let i = 0; i < 8; i++) root = node([node([leaf(`a${i}`), root]), tree(leaves(150), 10), node([root])])
  const { blocksRead } = collect([root], [], SMALL)
  assert.ok(blocksRead < 400, `${blocksRead}`)
})

collector('the deepest DAG that can be claimed is collected, and a deeper one does not block that', () => {
  const { leaf, node, collect } = createStore()
  const chain = (depth: number) =>
    Array.from({ length: depth }).reduce<BlockLink>((link) => node([link]), leaf(`${depth}`))
  assert.is(collect([chain(1_088)], []).tombstones.flat().length, 1_089)
  assert.equal(collect([chain(20_000)], []).tombstones.at(-1), [chain(20_000).key])
})

collector(
  'a malformed node is collected if it is released, and stops the collection if it is retained',
  () => {
    const { graph, leaf, node, collect } = createStore()
    const malformed = node([leaf('a')])
    graph.set(malformed.key, new CairnError('BAD_DAG', 'malformed'))
    assert.equal(collect([malformed], []).tombstones, [[malformed.key]])
    assert.throws(() => collect([leaf('a')], [malformed]), /malformed/)
  }
)

collector('a count that would become negative makes it rebuild the index', () => {
  const { leaf, node, memory, collect } = createStore()
  const [shared, other] = [leaf('shared'), leaf('other')]
  const [first, second] = [node([shared, other]), node([shared])]
  collect([leaf('earlier')], [first])
  memory.write(new Map([[other.key.slice(4, 36), undefined]])).next()
  const { tombstones, blocksRead } = collect([first], [second])
  assert.equal({ tombstones, blocksRead }, { tombstones: [[other.key], [first.key]], blocksRead: 3 })
})

collector.run()
