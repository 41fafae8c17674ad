import { type Block, cidOf, keyOf, linksOf, treeBlocks } from '@cairn/blocks'
import {
  applyMember,
  type BlockKey,
  CairnError,
  claimantOf,
  createHolders,
  type PeerId,
  slotOf
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openReferenceIndexes } from '../../src/claims/reference-indexes.ts'
import { createTombstoneWriter } from '../../src/claims/tombstones.ts'
import { createCounters } from '../../src/shell/counters.ts'
import type { Shell } from '../../src/shell/shell.ts'
import { fileOf } from '../support/file.ts'
import { temporary } from '../support/home.ts'

const tombstones = suite('tombstones')

const ME = 'me' as PeerId
const NEVER_STORED = cidOf(Uint8Array.of(1), { codec: 'dag-pb' })
const REF = 'ab'.repeat(32)

/** A node that stores these blocks and passes each batch of tombstones to `claim`. */
function shellOf(
  blocks: readonly Block[],
  claim: (keys: readonly BlockKey[]) => void,
  finished: Set<BlockKey>
) {
  const holders = createHolders(0)
  const attributes = { addresses: [], capacity: 2 ** 40, zone: undefined, name: undefined, http: undefined }
  applyMember(
    holders,
    { ...attributes, id: ME, full: false, version: '0', incarnation: 0, state: 'alive' },
    0
  )
  const refs = {
    roster: { nodes: new Map([[ME, {}]]) },
    table: { stored: new Map(), read: new Map(), cold: new Map() }
  }
  const sha256 = () => new Uint8Array(32)
  const claimant = claimantOf({ kind: 'ref', owner: ME, id: REF }, sha256)
  return {
    id: ME,
    claimer: { id: ME, shared: true },
    crypto: { sha256 },
    core: { holders, refs },
    counters: createCounters(),
    reads: {
      get uncached() {
        return this
      },
      async get(cid: CID) {
        const found = blocks.find((one) => one.cid.equals(cid))
        if (found === undefined) throw new CairnError('NO_PROVIDER', `nobody has ${cid}`)
        return found.bytes
      }
    },
    store: {
      heads: async (keys: readonly BlockKey[]) =>
        keys.map((key) => (key === keyOf(NEVER_STORED) ? undefined : { key })),
      known: async (key: BlockKey) =>
        key === keyOf(NEVER_STORED)
          ? undefined
          : { claims: [{ claimant, sequence: 1, live: !finished.has(key) }] }
    },
    network: {},
    uploads: {
      async claim(_: string, keys: readonly BlockKey[]) {
        claim(keys)
        return { absent: [] }
      }
    }
  } as unknown as Shell
}

function writerOf(shell: Shell, home: string) {
  return createTombstoneWriter(shell, openReferenceIndexes(shell, home), () =>
    assert.unreachable('the collector has miscounted')
  )
}

tombstones('collection resumes after offline holders interrupted its first batch', async () => {
  const home = await temporary()
  try {
    const { root, blocks } = await fileOf([], 2)
    const finished = new Set<BlockKey>()
    let isAway = true
    const claim = (keys: readonly BlockKey[]): void => {
      // each block has different holders, and only those of the last block are online
      for (const key of isAway ? keys.slice(-1) : keys) finished.add(key)
      if (isAway) throw new CairnError('TOO_FEW_REPLICAS', 'holders are away')
    }
    const { end } = writerOf(shellOf(blocks, claim, finished), home.path)
    const options = { kind: 'ref', id: REF, sequence: 1, live: false, replicas: 1 } as const
    const claims = { ...options, roots: [root.bytes], except: [] }
    assert.ok(CairnError.is(await end(claims).catch((error: unknown) => error), 'TOO_FEW_REPLICAS'))
    isAway = false
    await end(claims)
    assert.equal([...finished].sort(), blocks.map(({ cid }) => keyOf(cid)).sort())
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

tombstones('children end before their parents, and directories of files end in slot order', async () => {
  const home = await temporary()
  try {
    const paths = Array.from({ length: 1_500 }, (_, i) => `${i % 3}/${i}/file`).sort()
    const files = paths.map((path) => ({
      type: 'file' as const,
      path: path.split('/'),
      content: [Buffer.from(path)]
    }))
    const blocks: Block[] = []
    for await (const block of treeBlocks(files)) blocks.push(block)
    const batches: (readonly BlockKey[])[] = []
    const shell = shellOf(blocks, (keys) => batches.push(keys), new Set())
    const root = (blocks.at(-1) as Block).cid
    const options = { kind: 'ref', id: REF, sequence: 1, live: false, replicas: 1 } as const
    await writerOf(shell, home.path).end({ ...options, roots: [root.bytes], except: [] })
    const order = batches.flat()
    assert.equal([order.length, batches.at(-1)], [blocks.length, [keyOf(root)]])
    for (const { cid, bytes } of blocks) {
      const at = order.indexOf(keyOf(cid))
      assert.ok(linksOf(cid, bytes).every((link) => order.indexOf(keyOf(link.cid)) < at))
    }
    const slots = order.slice(paths.length, 2 * paths.length).map(slotOf)
    assert.equal(
      slots,
      slots.toSorted((a, b) => a - b)
    )
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

tombstones('many small trees share their batches, and an unreadable one holds none of them up', async () => {
  const home = await temporary()
  try {
    const trees: Block[][] = []
    for (let i = 0; i < 100; i++) {
      const blocks: Block[] = []
      const file = { type: 'file' as const, path: ['file'], content: [Buffer.from(`${i}`)] }
      for await (const block of treeBlocks([file])) blocks.push(block)
      trees.push(blocks)
    }
    const roots = trees.map((blocks) => (blocks.at(-1) as Block).cid.bytes)
    const endAll = async (stored: Block[], requested: Uint8Array[]) => {
      const batches: (readonly BlockKey[])[] = []
      const shell = shellOf(stored, (keys) => batches.push(keys), new Set())
      const options = { kind: 'ref', id: REF, sequence: 1, live: false, replicas: 1 } as const
      const failed = await writerOf(shell, home.path)
        .end({ ...options, roots: requested, except: roots.slice(-1) })
        .catch((error: CairnError) => error.code)
      return { sizes: batches.map(({ length }) => length), failed }
    }
    assert.equal(await endAll(trees.flat(), roots), { sizes: [99, 99], failed: undefined })
    assert.equal(await endAll(trees.slice(1).flat(), roots), { sizes: [98, 98], failed: 'NO_PROVIDER' })
    const withLost = await endAll(trees.flat(), [NEVER_STORED.bytes, ...roots])
    assert.equal(withLost, { sizes: [99, 100], failed: undefined })
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

tombstones.run()
