/** Forwarding and commits of real leaders over an in-memory ref and a network that delays messages. */
import { createHash } from 'node:crypto'
import { cidOf, emptyBucket, getObject, sealFile, systemRuntime } from '@cairn/blocks'
import {
  applyMember,
  CairnError,
  createCommitPauses,
  createHolders,
  createLru,
  onlineSlotLearners,
  type PeerId,
  refId
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Change } from '../../src/api/buckets.ts'
import { createBucketRefs } from '../../src/buckets/bucket-refs.ts'
import { type Committer, createCommitter } from '../../src/buckets/committer.ts'
import { createBucketTrees } from '../../src/buckets/trees.ts'
import type { Shell } from '../../src/shell/shell.ts'
import type { Added } from '../../src/shell/uploads.ts'
import { NO_LOGS } from '../support/bucket-log.ts'
import { codeOf } from '../support/peers.ts'

const leader = suite('bucket leader')

const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest()
type Deliver = () => Promise<Uint8Array | undefined>

function put(key: string, size: number): Change {
  const bytes = new Uint8Array(size)
  return { key, bytes, object: { cid: cidOf(bytes), size, etag: '0'.repeat(32), modifiedMs: 1 } }
}

function cluster() {
  const holders = createHolders(1_000)
  for (const id of ['a', 'b', 'c'] as PeerId[]) {
    const attributes = { addresses: [], capacity: 2 ** 40, zone: undefined, name: undefined, http: undefined }
    applyMember(holders, { ...attributes, id, full: false, version: '1', incarnation: 0, state: 'alive' }, 0)
  }
  const table = {
    stored: new Map(),
    read: new Map(),
    cold: createLru({ max: 1 }),
    replicas: 3
  } as Shell['core']['refs']['table']
  const ids = onlineSlotLearners(table, holders, refId({ owner: 'shared' as PeerId, name: 'b' }, sha256))
  const empty = emptyBucket()
  const blocks = new Map([[`${empty.cid}`, empty.bytes]])
  const get = async (cid: CID) => blocks.get(`${cid}`) as Uint8Array
  let ref = { name: 'b', root: empty.cid, epoch: 0, sequence: 1, lifetimeMs: 0, metadata: {}, electorate: [] }
  const rpcHandlers = ids.map((): Shell['rpcHandlers'] => new Map())
  const world = {
    committers: new Set<number>(),
    isFull: false,
    link: (_from: number, _to: number, deliver: Deliver) => deliver(),
    sizeOf: async (key: string) => (await getObject(ref.root, key, get))?.size,
    write: (node: number, change: Change) => (nodes[node] as Committer).change('b', [change])
  }
  const nodes = ids.map((id, i) => {
    const set = async (
      _: string,
      requested: { ifSequence: number },
      __: unknown,
      { added }: { added: Added }
    ) => {
      if (world.isFull && !added.reserve && added.blocks.length > 0) throw new CairnError('FULL', 'full')
      for (const { cid, bytes } of added.blocks) if (bytes) blocks.set(`${cid}`, bytes)
      if (requested.ifSequence !== ref.sequence) throw new CairnError('REF_STALE', 'stale')
      world.committers.add(i)
      ref = { ...ref, ...requested, sequence: ref.sequence + 1 }
      return ref
    }
    const ask = (peer: PeerId, subject: string, content: Uint8Array) => {
      const to = ids.indexOf(peer)
      return world.link(i, to, async () => rpcHandlers[to]?.get(subject)?.(id, content))
    }
    const shell = {
      id,
      claimer: { id: 'shared', shared: true },
      core: {
        refs: { table: { ...table, self: id, crypto: { sha256 } }, voter: { witnesses: new Map() } },
        holders,
        config: { collectGraceMs: 0 }
      },
      rpcHandlers: rpcHandlers[i],
      usable() {},
      reads: { get },
      secrets: async () => [],
      refs: {
        get: async () => ref,
        set,
        local: () => ref,
        logs: NO_LOGS,
        pauses: createCommitPauses(systemRuntime)
      },
      transport: { call: ask }
    } as unknown as Shell
    return createCommitter(shell, {
      trees: createBucketTrees(shell),
      refs: createBucketRefs(shell),
      nowMs: async () => Date.now(),
      onOverlay() {}
    })
  })
  return world
}

const lost = () => Promise.reject(new CairnError('UNREACHABLE', 'lost'))

for (const [what, change] of [
  ['put', put('key', 1)],
  ['delete of an absent key', { key: 'key' }],
  ['refused conditional put', { ...put('key', 1), ifMatch: '*' }]
] as const) {
  leader(`a delayed ${what} is not applied after its caller was answered`, async () => {
    const world = cluster()
    const delayed: Deliver[] = []
    world.link = (_, to, deliver) => (to === 0 && delayed.push(deliver) ? lost() : deliver())
    await codeOf(world.write(2, change))
    await world.write(1, put('key', 2))
    for (let i = 0; i < 60; i++) await world.write(1, put('other', i))
    assert.ok(delayed.length > 0)
    for (const deliver of delayed) await deliver()
    assert.is(await world.sizeOf('key'), 2)
  })
}

leader('a batch whose reply was lost gets its original outcome', async () => {
  const world = cluster()
  world.link = async (from, to, deliver) => {
    const answer = await deliver()
    if (from !== 2 || to !== 0) return answer
    for (let i = 0; i < 60; i++) await world.write(0, put('key', 2 + i))
    return lost()
  }
  await world.write(2, { ...put('key', 1), ifNoneMatch: '*' })
  assert.is(await world.sizeOf('key'), 61)
})

leader('a cut link is bypassed through a relay, and the leader stays the only committer', async () => {
  const world = cluster()
  world.link = (from, to, deliver) => (from + to === 1 ? new Promise(() => {}) : deliver())
  await Promise.all([0, 1, 2].map((node) => world.write(node, put(`${node}`, 1))))
  assert.is(await world.sizeOf('1'), 1)
  assert.equal([...world.committers], [0])
})

leader('a leader that does not know the RPC is skipped', async () => {
  const world = cluster()
  world.link = async (_, to, deliver) => (to === 0 ? undefined : deliver())
  await Promise.all([1, 2].map((node) => world.write(node, put(`${node}`, 1))))
  assert.equal([...world.committers], [1])
})

leader('a full cluster applies the deletes of a batch and refuses its puts', async () => {
  const world = cluster()
  await world.write(2, put('old', 1))
  world.isFull = true
  const changes = [put('alone', 1), put('new', 1), { key: 'old' }]
  const writes = changes.map((change) => codeOf(world.write(2, change)))
  assert.equal(await Promise.all(writes), ['FULL', 'FULL', 'resolved'])
  assert.equal([await world.sizeOf('old'), await world.sizeOf('new')], [undefined, undefined])
})

leader('an object of the wrong encryption is refused alone', async () => {
  const world = cluster()
  const bytes = Uint8Array.of(1)
  const plain = async function* () {
    yield { cid: cidOf(bytes), bytes }
    return { cid: cidOf(bytes), size: 1, dagSize: 1 }
  }
  const sealing = sealFile(new Uint8Array(32), plain())
  let step = await sealing.next()
  while (step.done !== true) step = await sealing.next()
  const { cid } = step.value
  const object = { cid, size: 1, etag: '0'.repeat(32), modifiedMs: 1 }
  const changes = [put('first', 1), { key: 'sealed', object }, put('plain', 1)]
  const codes = await Promise.all(changes.map((change) => codeOf(world.write(0, change))))
  assert.equal(codes, ['resolved', 'REF_STALE', 'resolved'])
})

leader.run()
