/**
 * Who makes a bucket's changes: the first living holder of its name's slot. The others hand it their batches,
 * so that changes from everywhere share votes, and few votes are lost. If that one can't be reached, or never
 * answers, the next holder makes them, and not each member its own: while a voter is dead, two members that
 * order changes split the votes that are left. What is put into an encrypted bucket is made here, since no
 * other member is told how to read it.
 */
import { cidOf, isEncrypted, isInlined } from '@cairn/blocks'
import { CairnError, livingSlotCarriers, type PeerId, refId } from '@cairn/core'
import type { Change } from '../api/buckets.ts'
import { asCairnError } from '../base/errors.ts'
import { QUESTION_BYTES_MAX } from '../net/rpc.ts'
import type { Shell } from '../shell/shell.ts'
import { type Batch, newBatch, type Outcome } from './batch.ts'
import { checkChanges, decodeBatch, decodeOutcome, encodeBatch, encodeOutcome } from './codec.ts'
import type { Committer } from './committer.ts'
import { type BatchQueue, batchQueue, type ChangeQueue, changeQueue } from './queue.ts'

/** The subject of members' questions about this. */
const SUBJECT = 'changes of a bucket'

export interface BucketLeader {
  /** Resolves once the changes are made. @throws PRECONDITION_FAILED, NOT_FOUND, TOO_FEW_REPLICAS, BUSY */
  change(name: string, changes: readonly Change[]): Promise<void>
}

export function createBucketLeader(shell: Shell, votes: Committer): BucketLeader {
  const { claimer, core, transport, crypto } = shell
  const handing = new Map<string, ChangeQueue>()
  const making = new Map<string, BatchQueue>()

  /** The first holder that was not tried in vain. Undefined if that is this node. */
  const ordererOf = (name: string, silent: ReadonlySet<PeerId>): PeerId | undefined => {
    const id = refId({ owner: claimer.id, name }, crypto.sha256)
    const first = livingSlotCarriers(core.refs.table, core.holders, id).find((peer) => !silent.has(peer))
    return first === shell.id ? undefined : first
  }
  const makeHere = (name: string, batch: Batch): Promise<Outcome> =>
    queueOf(making, name, () => batchQueue((batches) => votes.make(name, batches))).add(batch)
  const handOver = async (name: string, batch: Batch): Promise<Outcome | undefined> => {
    const silent = new Set<PeerId>()
    let message: Uint8Array | undefined
    for (;;) {
      const orderer = ordererOf(name, silent)
      if (orderer === undefined) return undefined
      message ??= encodeBatch(name, batch)
      if (message.length > QUESTION_BYTES_MAX) return undefined
      try {
        const answer = await transport.ask(orderer, SUBJECT, message)
        return answer && decodeOutcome(answer)
      } catch (error) {
        if (CairnError.is(error, 'WRONG_SECRET')) return undefined
        if (!CairnError.is(error, 'UNREACHABLE')) throw error
        silent.add(orderer)
      }
    }
  }
  const make = async (name: string, callers: Batch['callers']): Promise<Outcome> => {
    const batch = newBatch(callers)
    const isForHere = callers.some((changes) =>
      changes.some(({ object }) => object && isEncrypted(object.cid))
    )
    return (isForHere ? undefined : await handOver(name, batch)) ?? (await makeHere(name, batch))
  }
  shell.answerers.set(SUBJECT, async (_, message) => {
    const { name, batch } = decodeBatch(message)
    try {
      shell.usable()
      return encodeOutcome(await makeHere(name, batch))
    } catch (error) {
      return encodeOutcome(asCairnError(error))
    }
  })
  return {
    async change(name, asked) {
      shell.usable()
      const changes = asked.map(withBytes)
      checkChanges(changes)
      await queueOf(handing, name, () => changeQueue((callers) => make(name, callers))).add(changes)
    }
  }
}

/**
 * What carries its bytes in its CID, as an empty folder of a directory does, is copied as a file of a block.
 */
function withBytes(change: Change): Change {
  const { object } = change
  if (object === undefined || !isInlined(object.cid)) return change
  const bytes = object.cid.multihash.digest
  return { ...change, object: { ...object, cid: cidOf(bytes) }, bytes }
}

/** The bucket's queue. Those in which nothing waits are forgotten. */
function queueOf<Q extends { isIdle(): boolean }>(queues: Map<string, Q>, name: string, open: () => Q): Q {
  const queue = queues.get(name) ?? open()
  for (const [other, { isIdle }] of queues) if (isIdle()) queues.delete(other)
  queues.set(name, queue)
  return queue
}
