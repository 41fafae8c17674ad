// limit: 180 s
import { randomBytes } from 'node:crypto'
import { getEventListeners } from 'node:events'
import { type Block, cidOf, keyOf } from '@cairn/blocks'
import {
  type BlockKey,
  CairnError,
  type CoreEvent,
  type PeerId,
  signChange,
  trustedHeaders
} from '@cairn/core'
import { memoryStore } from '@cairn/store/memory'
import { generateKeyPair } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { createReads } from '../../src/blocks/reads.ts'
import { cryptoOf } from '../../src/home/identity.ts'
import type { FetchedBlock, FetchOptions } from '../../src/net/bulk.ts'
import type { Shell } from '../../src/shell/shell.ts'
import { blocksOf, openNodes, sameBytes, uploadOn } from '../support/nodes.ts'
import { codeOf, until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'
import { joinStub } from '../support/stub.ts'

const reads = suite('reads')
const ONE_COPY = { create: { open: false, replicas: 1 } }

const knows = (node: CairnNode, id: string) =>
  node.peers().some((peer) => peer.id === id && peer.state === 'alive')

/** A stub that gives the bytes of its blocks once the gate is open. */
function gated(blocks: readonly Block[]) {
  const { promise: gate, resolve: open } = Promise.withResolvers<void>()
  const bytes = new Map(blocks.map((block) => [keyOf(block.cid), block.bytes]))
  const read = async (_from: string, key: string) => {
    await gate
    const found = bytes.get(key as Parameters<typeof bytes.get>[0])
    return found && { bytes: found, proofs: [] }
  }
  return { open, read }
}

reads(
  'a hundred concurrent reads of a block cause one fetch',
  scoped(async (use) => {
    const net = use(await openNodes(1, ONE_COPY))
    const [block] = blocksOf(1) as [Block]
    const { open, read } = gated([block])
    const stub = use(await joinStub(net.at(0), { read }))
    await until(() => knows(net.at(0), stub.id), 'the stub is a member')
    const all = Array.from({ length: 100 }, () => net.at(0).get(block.cid))
    await until(() => stub.requested.length > 0, 'it is asked')
    open()
    for (const bytes of await Promise.all(all)) assert.ok(sameBytes(bytes, block.bytes))
    assert.is(stub.requested.length, 1)
  })
)

reads(
  'each reader owns its bytes, also for large blocks in shared memory',
  scoped(async (use) => {
    const net = use(await openNodes(1, ONE_COPY))
    const bytes = randomBytes(300_000)
    const cid = cidOf(bytes)
    await uploadOn(net.at(0)).put([{ cid, bytes }])
    const [own, borrowed] = [await net.at(0).get(cid), await net.at(0).get(cid, { lent: true })]
    assert.equal(Buffer.from(await new Response(own as BodyInit).arrayBuffer()), bytes)
    own.fill(0)
    assert.ok(sameBytes(borrowed, bytes))
    assert.ok(sameBytes(await net.at(0).get(cid), bytes))
  })
)

reads(
  'a fetch is cancelled only with its last reader, and leaves no listener',
  scoped(async (use) => {
    const net = use(await openNodes(1, ONE_COPY))
    const [block, other] = blocksOf(2) as [Block, Block]
    const { open, read } = gated([block, other])
    const stub = use(await joinStub(net.at(0), { read }))
    await until(() => knows(net.at(0), stub.id), 'the stub is a member')
    const [stays, goes] = [new AbortController(), new AbortController()]
    const reason = new CairnError('TIMEOUT', 'enough')
    const kept = net.at(0).get(block.cid, { signal: stays.signal })
    const supplied = codeOf(net.at(0).get(block.cid, { signal: goes.signal }))
    const alone = codeOf(net.at(0).get(other.cid, { signal: goes.signal }))
    await until(() => stub.requested.length === 2, 'both blocks are asked for')
    goes.abort(reason)
    assert.is(await supplied, 'TIMEOUT')
    assert.is(await alone, 'TIMEOUT')
    open()
    assert.ok(sameBytes(await kept, block.bytes))
    assert.ok(sameBytes(await net.at(0).get(other.cid), other.bytes), 'it can be wanted again')
    assert.is(getEventListeners(stays.signal, 'abort').length, 0)
    assert.is(getEventListeners(goes.signal, 'abort').length, 0)
    const early = net.at(0).get(blocksOf(1)[0]?.cid as Block['cid'], { signal: stays.signal })
    stays.abort(reason) // while it still looks at the disk
    assert.is(await codeOf(early), 'TIMEOUT')
  })
)

reads(
  'a holder that returns corrupt bytes is skipped transparently',
  scoped(async (use) => {
    const net = use(await openNodes(2, { create: { open: false, replicas: 2 } }))
    const [reader, holder] = net.nodes as [CairnNode, CairnNode]
    const blocks = blocksOf(60)
    const liar = use(
      await joinStub(reader, { read: async () => ({ bytes: new Uint8Array(10_000), proofs: [] }) })
    )
    await until(() => knows(reader, liar.id) && knows(holder, liar.id), 'the liar is a member')
    const elsewhere: Block[] = []
    for (const block of blocks) {
      const { holders } = await uploadOn(holder).put([block], { replicas: 1 })
      if (holders[0]?.peer === holder.id) elsewhere.push(block)
    }
    assert.ok(elsewhere.length > 5, `${elsewhere.length} of 60 on the honest one`)
    for (const { cid, bytes } of elsewhere) assert.ok(sameBytes(await reader.get(cid), bytes))
    assert.ok(liar.requested.length > 0, 'it was asked, and lied')
  })
)

reads(
  'the error for a missing block names the nodes that were asked',
  scoped(async (use) => {
    const net = use(await openNodes(2, ONE_COPY))
    const [block] = blocksOf(1) as [Block]
    const error = await net
      .at(0)
      .get(block.cid)
      .catch((cause: unknown) => cause)
    assert.ok(CairnError.is(error, 'NO_PROVIDER'), String(error))
    assert.match(error.message, net.at(1).name)
    assert.match(error.hint ?? '', 'client.status')
  })
)

reads(
  'stopping the node rejects current and later reads',
  scoped(async (use) => {
    const net = use(await openNodes(1, ONE_COPY))
    const [block] = blocksOf(1) as [Block]
    const { open, read } = gated([block])
    const stub = use(await joinStub(net.at(0), { read }))
    await until(() => knows(net.at(0), stub.id), 'the stub is a member')
    const pending = codeOf(net.at(0).get(block.cid))
    await until(() => stub.requested.length > 0, 'it is asked')
    await net.at(0).stop()
    assert.is(await pending, 'UNREACHABLE')
    assert.is(await codeOf(net.at(0).get(block.cid)), 'UNREACHABLE')
    open()
  })
)

reads(
  'corrupt bytes fetched for repair are reported and not stored',
  scoped(async (use) => {
    const store = memoryStore({ capacity: 2 ** 24 })
    use({ [Symbol.asyncDispose]: () => store.close() })
    const privateKey = await generateKeyPair('Ed25519')
    const id = peerIdFromPrivateKey(privateKey).toString() as PeerId
    const crypto = cryptoOf({ id, privateKey })
    const [good, bad] = blocksOf(2).map(({ cid, bytes }) => ({ key: keyOf(cid), bytes })) as [
      FetchedBlock,
      FetchedBlock
    ]
    const change = { network: 'ab'.repeat(16), owner: id, kind: 'upload', id: 'cd'.repeat(32) } as const
    const keys = [good.key, bad.key]
    const terms = { sequence: 1, live: true, replicas: 1, lifetimeMs: 0 }
    const claims = signChange({ ...change, ...terms }, keys, crypto)
    const reported: CoreEvent[] = []
    const shell = {
      network: { id: change.network },
      store,
      crypto,
      id,
      trusted: trustedHeaders(10),
      dispatch: (event: CoreEvent) => void reported.push(event),
      during: <T>(work: Promise<T>) => work,
      changed() {},
      log() {},
      nameOf: (peer: PeerId) => peer,
      events: { emit() {} },
      core: { fetches: { wants: { byKey: new Map() } } },
      transport: {
        async fetchBlocks(_from: PeerId, requested: readonly BlockKey[], { onBlock }: FetchOptions) {
          for (const key of requested) {
            await onBlock({
              key,
              bytes: good.bytes as Uint8Array,
              proofs: [claims.get(key)?.proof as Uint8Array]
            })
          }
        }
      }
    } as unknown as Shell
    const fetching = createReads(shell)
    fetching.fetch({ type: 'fetch-blocks', transfer: 1, from: id, keys, purpose: 'repair', yields: true })
    await until(() => reported.some(({ type }) => type === 'fetch-finished'), 'the transfer ends')
    fetching.close(new CairnError('UNREACHABLE', 'done'))
    const outcomes = reported.flatMap((event) => {
      if (event.type === 'repaired') return event.keys.map((key) => [key, 'held'])
      return event.type === 'fetched' ? [[event.key, event.outcome]] : []
    })
    assert.equal(
      new Map(outcomes as [BlockKey, string][]),
      new Map([
        [good.key, 'held'],
        [bad.key, 'corrupt']
      ])
    )
    assert.is(await store.get(bad.key), undefined)
  })
)

reads.run()
