/** Upload recovery after failover: the finishing node reclaims the blocks sent through a lost node. */
import { CairnError } from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { NodeAt } from '../nodes/nodes.ts'
import { addBlock, BATCH_BLOCKS, createBuffers, isFull, newBatch } from './batch.ts'
import { addShort, checkCopies } from './outcome.ts'
import { claimStored, sendBlocks } from './requests.ts'
import type { Upload } from './state.ts'

/**
 * Makes the node claim the blocks sent through other nodes, before it pins them. Blocks that may have existed
 * only on lost nodes are fetched and sent again; the network repairs the rest.
 */
export async function reclaimOn(upload: Upload, node: NodeAt): Promise<void> {
  for (const sent of upload.sent) {
    if (sent.node === node) continue
    const { absent } = await claimStored(upload, node, cidsOf(sent.cids))
    if (absent.length > 0 && sent.replicas <= upload.failovers) await resend(upload, node, absent)
    else if (absent.length > 0) countLost(upload, absent, sent.replicas - upload.failovers)
    sent.node = node
  }
}

/** Accounts for the confirmed replicas that were on the lost nodes. */
function countLost(upload: Upload, cids: readonly CID[], replicas: number): void {
  const { tally } = upload
  tally.replicas = Math.min(tally.replicas, replicas)
  const reason = 'a node was lost during the put; the others restore its replicas'
  addShort(
    tally,
    cids.map((cid) => ({ cid, replicas, reason }))
  )
  checkCopies(upload, tally)
}

async function resend(upload: Upload, node: NodeAt, cids: readonly CID[]): Promise<void> {
  const buffers = createBuffers()
  let batch = await newBatch(buffers)
  for (const cid of cids) {
    const bytes = await upload.fetchBlock(cid, { signal: upload.signal }).catch((cause) => {
      upload.signal.throwIfAborted()
      throw new CairnError('TOO_FEW_REPLICAS', `the block ${cid} was lost with a node during the put`, {
        cause,
        hint: 'run the same put again: it sends only what is missing'
      })
    })
    addBlock(batch, { cid, bytes })
    if (!isFull(batch)) continue
    await sendBlocks(upload, node, { batch })
    buffers.give(batch.buffer)
    batch = await newBatch(buffers)
  }
  if (batch.cids.length > 0) await sendBlocks(upload, node, { batch })
}

function cidsOf(bytes: Uint8Array): CID[] {
  const cids: CID[] = []
  for (let rest = bytes; rest.length > 0 && cids.length < BATCH_BLOCKS;) {
    const [cid, more] = CID.decodeFirst(rest)
    cids.push(cid)
    rest = more
  }
  return cids
}
