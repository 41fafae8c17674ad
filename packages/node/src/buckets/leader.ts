/**
 * Bucket leader: the first online holder of the ref's slot. Other nodes forward their batches to it, through
 * a relay if they cannot reach it. This only reduces contention; safety comes from compare-and-swap on the
 * ref and from the deduplication table. Encrypted objects are committed locally, where the key is.
 */
import { randomBytes } from 'node:crypto'
import { cidOf, isEncrypted, isInlined } from '@cairn/blocks'
import {
  CairnError,
  createLru,
  fromRefName,
  livingSlotCarriers,
  type PeerId,
  type RefVersion,
  refId
} from '@cairn/core'
import type { Change } from '../api/buckets.ts'
import { asCairnError } from '../base/errors.ts'
import type { Shell } from '../shell/shell.ts'
import { type Batch, inDoubt, type Outcome, type Reply } from './batch.ts'
import { checkChanges, decodeBatch, decodeReply, encodeBatch, encodeReply } from './codec.ts'
import type { Committer } from './committer.ts'
import { createForwarder, FORWARD_BYTES_MAX } from './forwarding.ts'
import { type BatchQueue, batchQueue, type ChangeQueue, changeQueue } from './queue.ts'

type LeaderDeps = Pick<
  Shell,
  'id' | 'crypto' | 'claimer' | 'core' | 'transport' | 'rpcHandlers' | 'usable' | 'nameOf' | 'log'
>

const SESSION_BYTES = 6
/** Buckets whose latest version is cached, for stamping batches. */
const VERSIONS_MAX = 1_000
/** How often a batch that was certainly not applied gets a newer base. */
const STAMPS_MAX = 3

export interface BucketLeader {
  /** Resolves once committed. @throws PRECONDITION_FAILED, NOT_FOUND, TOO_FEW_REPLICAS, BUSY */
  change(name: string, changes: readonly Change[]): Promise<void>
}

export function createBucketLeader(shell: LeaderDeps, committer: Committer): BucketLeader {
  const { claimer, core, crypto } = shell
  const outgoing = new Map<string, ChangeQueue>()
  const incoming = new Map<string, BatchQueue>()
  const versions = createLru<string, RefVersion>({ max: VERSIONS_MAX })
  const session = randomBytes(SESSION_BYTES).toString('base64url')
  let serial = 0

  const commitHere = (name: string, batch: Batch): Promise<Reply> =>
    queueOf(incoming, name, () => batchQueue((batches) => committer.commit(name, batches))).add(batch)

  /** The node to send to next. Undefined if this node should commit. */
  const route = (name: string, tried: ReadonlySet<PeerId>, mayRelay: boolean) => {
    const id = refId({ owner: claimer.id, name }, crypto.sha256)
    const holders = livingSlotCarriers(core.refs.table, core.holders, id).filter(
      (peer) => forwarder.stateOf(peer) !== 'outdated'
    )
    const usable = holders.filter((peer) => !tried.has(peer) && forwarder.stateOf(peer) === 'reachable')
    const relay = mayRelay && usable[0] !== holders[0]
    const peer = relay ? usable.find((one) => one !== shell.id) : usable[0]
    return peer === undefined || peer === shell.id ? undefined : { peer, relay }
  }
  const deliver = async (name: string, first: Batch, mayRelay: boolean): Promise<Reply> => {
    const tried = new Set<PeerId>()
    let batch = first
    let reply: Reply | undefined
    while (reply === undefined) {
      const next = route(name, tried, mayRelay)
      const message = next && encodeBatch(name, batch, next.relay)
      if (next === undefined || message === undefined || message.length > FORWARD_BYTES_MAX) break
      tried.add(next.peer)
      const answer = await forwarder.send(next.peer, message)
      if (answer === 'silent') batch = { ...batch, resent: true }
      else if (answer !== 'outdated') reply = decodeReply(answer)
      if (mayRelay && reply?.type === 'failed' && reply.error.code === 'WRONG_SECRET') {
        // The leader cannot read the bucket. A relay may have sent a copy elsewhere before.
        reply = await commitHere(name, { ...batch, resent: batch.resent || next.relay })
        if (next.relay) return inDoubt(name, reply)
      }
    }
    reply ??= await commitHere(name, batch)
    return batch.resent ? inDoubt(name, reply) : reply
  }
  const submit = async (name: string, callers: Batch['callers']): Promise<Outcome> => {
    const isLocal = callers.some((changes) => changes.some(({ object }) => object && isEncrypted(object.cid)))
    for (let stamps = 0; stamps < STAMPS_MAX; stamps++) {
      const { epoch, sequence } = versions.get(name) ?? (await committer.latest(name))
      versions.delete(name)
      const batch = { session, serial: ++serial, base: { epoch, sequence }, resent: false, callers }
      const reply = await (isLocal ? commitHere(name, batch) : deliver(name, batch, true))
      if (reply.type === 'failed') throw reply.error
      if (reply.type === 'expired') continue
      versions.set(name, reply.version)
      return reply.outcome
    }
    throw new CairnError('BUSY', `${fromRefName(name)} was not changed: it has too many concurrent writers`, {
      hint: 'retry in a moment'
    })
  }
  const forwarder = createForwarder(shell, async (message) => {
    const { name, batch, relay } = decodeBatch(message)
    try {
      shell.usable()
      return encodeReply(await (relay ? deliver(name, batch, false) : commitHere(name, batch)))
    } catch (error) {
      return encodeReply({ type: 'failed', error: asCairnError(error) })
    }
  })
  return {
    async change(name, asked) {
      shell.usable()
      const changes = asked.map(withBytes)
      checkChanges(changes)
      await queueOf(outgoing, name, () => changeQueue((callers) => submit(name, callers))).add(changes)
    }
  }
}

/** Turns an object inlined in its CID, such as an empty folder, into a one-block file. */
function withBytes(change: Change): Change {
  const { object } = change
  if (object === undefined || !isInlined(object.cid)) return change
  const bytes = object.cid.multihash.digest
  return { ...change, object: { ...object, cid: cidOf(bytes) }, bytes }
}

/** Returns the bucket's queue, and drops the idle queues of other buckets. */
function queueOf<Q extends { isIdle(): boolean }>(queues: Map<string, Q>, name: string, open: () => Q): Q {
  const queue = queues.get(name) ?? open()
  for (const [other, { isIdle }] of queues) if (isIdle()) queues.delete(other)
  queues.set(name, queue)
  return queue
}
