/**
 * An in-memory CairnNode without peers, for gateway and client tests that need no real network. It verifies
 * and stores the blocks that it receives.
 */
import { createHash } from 'node:crypto'
import { type Block, fileBlocks, joinFiles, keyOf, readFile, verifyBlock } from '@cairn/blocks'
import { type BlockKey, CairnError, type PeerId, type Random, seeded } from '@cairn/core'
import {
  type CairnNode,
  createAccess,
  createCredentialRegistry,
  inProcessClient,
  type NodeEvent,
  type Outcome,
  type Pin,
  type PutOptions,
  type Safety,
  type Upload
} from '@cairn/node'
import type { CID } from 'multiformats/cid'

export interface Lone extends CairnNode {
  readonly blocks: Map<BlockKey, Uint8Array>
  /** The calls in order, with their block counts: `put 3`, `keep 12`, `finish`. */
  readonly calls: string[]
  /** Errors for the next calls of `upload.put` to throw, in order. */
  readonly putErrors: Error[]
  stopped: boolean
  emit(event: NodeEvent): void
}

let nodes = 0

export function loneNode({
  name = 'amber-fox',
  replicas = 1
}: {
  name?: string
  replicas?: number
} = {}): Lone {
  const random = seeded(++nodes)
  const id = `12D3KooW${hex(random, 8)}` as PeerId
  const blocks = new Map<BlockKey, Uint8Array>()
  const pins = new Map<string, Pin>()
  const calls: string[] = []
  const putErrors: Error[] = []
  const listeners = new Set<(event: NodeEvent | undefined) => void>()
  const bytesOf = (): number => [...blocks.values()].reduce((sum, { length }) => sum + length, 0)
  const usage = () => {
    const bytes = bytesOf()
    return { blocks: blocks.size, bytes, diskBytes: bytes, capacity: 2 ** 40, full: false, readOnly: false }
  }
  const safety = (): Safety => ({
    verdict: 'healthy',
    reason: 'everything is here',
    wanted: replicas,
    blocks: blocks.size,
    bytes: bytesOf(),
    byCopies: [0, blocks.size],
    bytesByCopies: [0, bytesOf()],
    repairing: { blocks: 0, bytes: 0 },
    etaSeconds: 0
  })
  const outcome = (count: number, bytes: number, options: PutOptions, absent: CID[] = []): Outcome => {
    const wanted = options.replicas ?? replicas
    const short = wanted > 1 ? 'there is no other member' : undefined
    return {
      blocks: count,
      bytes,
      replicas: absent.length > 0 ? 0 : 1,
      wanted,
      needed: options.ack === 'one' ? 1 : wanted,
      holders: [{ peer: id, name, blocks: count - absent.length }],
      short: short === undefined ? [] : absent.map((cid) => ({ cid, replicas: 1, reason: short })),
      absent
    }
  }
  const upload = (uploadId: string): Upload => ({
    id: uploadId,
    claimFor: async () => false,
    async put(supplied, options = {}) {
      calls.push(`put ${supplied.length}`)
      const error = putErrors.shift()
      if (error !== undefined) throw error
      let bytes = 0
      for (const block of supplied) {
        retain(blocks, block)
        bytes += block.bytes.length
      }
      return outcome(supplied.length, bytes, options)
    },
    async keep(cids, options = {}) {
      calls.push(`keep ${cids.length}`)
      return outcome(
        cids.length,
        0,
        options,
        cids.filter((cid) => !blocks.has(keyOf(cid)))
      )
    },
    async finish(root, options) {
      calls.push('finish')
      if (!blocks.has(keyOf(root))) throw new CairnError('NOT_FOUND', 'the root was not uploaded')
      const pin: Pin = {
        root,
        owner: id,
        upload: uploadId,
        name: options.name,
        replicas,
        blocks: options.blocks,
        bytes: options.bytes,
        ...(options.digests === undefined ? {} : { digests: options.digests }),
        createdMs: 0,
        lifetimeMs: 0
      }
      pins.set(root.toString(), pin)
      return pin
    },
    async end() {
      calls.push('end')
    }
  })

  const noBucket = async () => Promise.reject(new CairnError('NOT_FOUND', 'there is no bucket'))
  const damage = { found: 0, healed: 0, latest: [] }
  const scrubStatus = { bytesPerSecond: 1, oldestMs: 0, verified: 0, total: 0, lost: 0 }
  const closed = Promise.withResolvers<{ error: CairnError | undefined }>()
  const network = { id: hex(random, 16), open: false, replicas }
  const own = { token: hex(random, 32), access: createAccess() }
  const lone: Lone = {
    id,
    name,
    version: '0.6.0',
    network: { ...network, compression: false, minCopies: 'majority' },
    home: '(memory)',
    ...own,
    credentials: createCredentialRegistry(own),
    blocks,
    calls,
    putErrors,
    stopped: false,
    closed: closed.promise,
    notes: [],
    emit: (event) => {
      for (const listener of listeners) listener(event)
    },
    get client() {
      return inProcessClient(lone)
    },
    addresses: () => ['/ip4/127.0.0.1/tcp/1'],
    invite: () => '/ip4/127.0.0.1/tcp/1/p2p/12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA',
    announceHttp: () => {},
    failover: { members: async () => [], prove: () => new Uint8Array(64) },
    clock: { problem: async () => undefined, check: async () => {} },
    lending: () => ({ diskBytes: 0, capacity: 0, sentInHour: 0, sentInDay: 0, sentInMonth: 0 }),
    disks: {
      list: () => [],
      add: async () => Promise.reject(new CairnError('BAD_CONFIG', 'this node has no disks')),
      drain: async () => Promise.reject(new CairnError('NOT_FOUND', 'this node has no disks'))
    },
    links: { has: () => false, list: () => [], add: async () => {}, remove: async () => {} },
    connection: () => ({ type: 'unknown', relays: [], message: 'alone' }),
    standing: () => undefined,
    countCopies: async (cids) => cids.map(() => 1),
    completeCopies: () => Promise.reject(new Error('a lone node takes no batches')),
    treeCache: { isEnabled: () => false, addEncrypted: async () => {} },
    checkQuota: async () => ({ neededBytes: 0, overheadBytes: 0 }),
    nodeUsages: async () => [],
    uptime: async () => ({ startMs: 0, nodes: [] }),
    linkServers: { announce: () => () => {}, find: async () => ({ servers: [] }) },
    traffic: async () => ({ repairs: [] }),
    refused: { list: () => [], add: async () => {}, remove: async () => {} },
    renewLeases: async () => ({ owners: [], failed: [], orphans: [] }),
    outlook: async () => ({ ports: [], told: [], seen: [], isPublic: false }),
    upload,
    files: filesIn(blocks),
    seal: (bytes) => bytes,
    unseal: (bytes) => bytes,
    pins: async () => [...pins.values()],
    pinPage: async () => ({ pins: [...pins.values()], next: undefined }),
    refs: {
      get: async () => undefined,
      set: async () => Promise.reject(new CairnError('TOO_FEW_REPLICAS', 'a node of one has no voters')),
      draft: async () => ({ type: 'unknown' }),
      propose: async () => ({ type: 'refused' }),
      checkCopies: async () => ({ replicas: 1, isMissing: false }),
      lossToken: async () => undefined,
      list: async () => [],
      page: async () => ({ refs: [], next: undefined }),
      carried: () => 0
    },
    buckets: {
      list: async () => [],
      create: async () => Promise.reject(new CairnError('TOO_FEW_REPLICAS', 'a node of one has no voters')),
      encrypted: async () => undefined,
      remove: noBucket,
      get: noBucket,
      page: noBucket,
      snapshot: noBucket,
      usage: noBucket,
      salvage: noBucket,
      folded: async (ref) => ref,
      trash: {
        list: async () => [],
        edit: noBucket,
        retain: noBucket,
        retainRemoval: noBucket,
        restore: noBucket,
        purge: noBucket
      },
      changeEncrypted: noBucket,
      updateSettings: noBucket,
      change: noBucket,
      replace: noBucket
    },
    mirrors: {
      add: async (ref) => ({ ...ref, phase: 'following', lag: { wantedMs: 1, ms: 0 } }),
      list: async () => [],
      remove: async () => Promise.reject(new CairnError('NOT_FOUND', 'it mirrors nothing')),
      promote: async () => Promise.reject(new CairnError('NOT_FOUND', 'it mirrors nothing'))
    },
    usage: async () => ({
      names: [],
      blocks: blocks.size,
      bytes: bytesOf(),
      logicalBytes: bytesOf(),
      stored: { nodes: 1, bytes: bytesOf(), savedBytes: 0 },
      garbage: { blocks: 0, bytes: 0 }
    }),
    async pin(root, { name, replicas: wanted = replicas, lifetimeMs = 0 } = {}) {
      const attributes = { root, upload: '', name, replicas: wanted, blocks: 1, bytes: 1, createdMs: 0 }
      const pin = { ...attributes, owner: id, lifetimeMs }
      pins.set(root.toString(), pin)
      return pin
    },
    async unpin(root, { name } = {}) {
      const matches = name === undefined || pins.get(root.toString())?.name === name
      if (!matches || !pins.delete(root.toString())) throw new CairnError('NOT_FOUND', 'there is no such pin')
    },
    async get(cid, { signal } = {}) {
      signal?.throwIfAborted()
      const bytes = blocks.get(keyOf(cid))
      if (bytes === undefined) throw new CairnError('NO_PROVIDER', `no member holds ${cid}`, { hint: 'wait' })
      return bytes
    },
    getStored: async (cid, options) => ({ bytes: await lone.get(cid, options) }),
    sizes: async (cids) => cids.map((cid) => blocks.get(keyOf(cid))?.length),
    status: async () => ({
      ...safety(),
      id,
      name,
      alive: 1,
      members: 1,
      usage: usage(),
      disks: [],
      connection: { type: 'unknown', relays: [], message: 'alone' },
      scrub: scrubStatus,
      damage,
      forecast: undefined
    }),
    statusOf: async (root) => ({
      ...safety(),
      root,
      lost: [],
      holders: [{ peer: id, name, state: 'alive', blocks: 1 }]
    }),
    peers: () => [
      {
        id,
        name,
        addresses: [],
        capacity: 2 ** 40,
        zone: undefined,
        full: false,
        http: undefined,
        version: '0.6.0',
        incarnation: 0,
        state: 'alive',
        rttMs: undefined,
        audit: undefined,
        connected: true,
        self: true
      }
    ],
    expel: async () => Promise.reject(new CairnError('NOT_FOUND', 'there is no other member')),
    setUploadRate: async () => undefined,
    setCompression: async () => undefined,
    setMinCopies: async () => undefined,
    revokeInvites: async () => ({ nodes: [] }),
    forget: async () => Promise.reject(new CairnError('NOT_FOUND', 'there is no other member')),
    stored: usage,
    flow: () => ({
      puttingBytes: 0,
      receivingBytes: 0,
      readingBytes: 0,
      servedBytes: 0,
      pushedBytes: 0,
      receivedBytes: 0,
      fetchedBytes: 0,
      transfers: 0,
      repaired: { blocks: 0, bytes: 0 },
      asked: { first: 0, hedged: 0, again: 0 }
    }),
    counters: () => ({
      blocksRead: 1,
      indexRowsRead: 2,
      indexRowsWritten: 3,
      bytesAppended: 4,
      messagesSent: 5,
      syncs: 10,
      requestsSent: 11,
      messageBytesSent: 6,
      periodicMessagesSent: 7,
      signaturesMade: 8,
      signaturesVerified: 9,
      punchesSucceeded: 12,
      punchesFailed: 13,
      punchesImpossible: 14,
      marks: 15,
      blocksRescued: 16
    }),
    events: (signal) => listen(listeners, signal),
    async proofOf(root) {
      const count = { asked: 1, proven: 1, absent: 0, wrong: 0, silent: 0 }
      const holders = [{ peer: id, name, state: 'alive' as const, ...count }]
      return { root, wanted: 1, blocks: 1, bytes: 1, unread: 0, byProofs: [0, 1], holders }
    },
    gc: async () => ({ blocks: 0, bytes: 0, collected: 0 }),
    fsck: async () => ({
      verdict: 'consistent',
      names: 0,
      changed: 0,
      blocks: 0,
      problems: [],
      obstacles: [],
      missing: 0,
      unclaimed: 0,
      leaked: 0,
      repaired: 0,
      pending: 0,
      unverified: 0
    }),
    async scrubNetwork(options = {}) {
      const sum = await lone.scrub(options)
      return { ...sum, members: [{ peer: id, name, state: 'done', ...sum }] }
    },
    async scrub({ onProgress } = {}) {
      const result = { blocks: blocks.size, bytes: bytesOf(), damaged: 0, refetched: 0, besides: 0 }
      onProgress?.({ ...result, total: result.bytes })
      return result
    },
    async leave({ onProgress } = {}) {
      onProgress?.({ blocks: blocks.size, bytes: bytesOf() })
      await lone.stop()
    },
    async stop() {
      lone.stopped = true
      closed.resolve({ error: undefined })
      for (const listener of listeners) listener(undefined)
    }
  }
  return lone
}

function retain(blocks: Map<BlockKey, Uint8Array>, { cid, bytes }: Block): void {
  verifyBlock(cid, bytes) // the gateway must verify first; a bad block must not pass here
  // Copy the bytes: `Buffer.slice` shares memory that the caller reuses.
  blocks.set(keyOf(cid), new Uint8Array(bytes))
}

/** Subscribes at the call, not at the first `next`. */
function listen(
  listeners: Set<(event: NodeEvent | undefined) => void>,
  signal?: AbortSignal
): AsyncIterable<NodeEvent> {
  const queue: (NodeEvent | undefined)[] = []
  let wake = (): void => {}
  const push = (event: NodeEvent | undefined): void => {
    queue.push(event)
    wake()
  }
  listeners.add(push)
  signal?.addEventListener('abort', () => push(undefined), { once: true })
  return (async function* () {
    try {
      for (;;) {
        while (queue.length === 0) await new Promise<void>((resolve) => (wake = resolve))
        const event = queue.shift()
        if (event === undefined) return
        yield event
      }
    } finally {
      listeners.delete(push)
    }
  })()
}

function hex(random: Random, bytes: number): string {
  return Array.from({ length: bytes }, () =>
    Math.floor(random() * 256)
      .toString(16)
      .padStart(2, '0')
  ).join('')
}

function filesIn(blocks: Map<BlockKey, Uint8Array>): CairnNode['files'] {
  const release = async (): Promise<void> => {}
  const storeAll = (made: readonly Block[]): void => {
    for (const { cid, bytes } of made) blocks.set(keyOf(cid), bytes)
  }
  return {
    async put(source) {
      const hash = createHash('md5')
      const pieces: Uint8Array[] = []
      for await (const piece of source) {
        hash.update(piece)
        pieces.push(Uint8Array.from(piece))
      }
      const made = fileBlocks(pieces)
      for (let next = await made.next(); ; next = await made.next()) {
        if (next.done === true)
          return { cid: next.value.cid, size: next.value.size, md5: hash.digest(), release }
        storeAll([next.value])
      }
    },
    async join(parts) {
      const { blocks: made, root } = joinFiles(parts)
      storeAll(made)
      return { cid: root.cid, size: root.size, md5: new Uint8Array(), release }
    },
    get: (cid, { range } = {}) =>
      readFile(
        cid,
        async (of) => {
          const bytes = blocks.get(keyOf(of))
          if (bytes === undefined) throw new CairnError('NO_PROVIDER', `no member holds ${of}`)
          return bytes
        },
        range === undefined ? {} : { offset: range.start, length: range.end - range.start + 1 }
      )
  }
}
