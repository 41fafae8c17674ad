/** The requests of an upload: claim blocks that a node already has, and send those it lacks. */
import { COMPRESSED_CAR_TYPE, carOf } from '@cairn/blocks'
import { CairnError, concat } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { toOutcome } from '../nodes/json.ts'
import type { Call, Compression, NodeAt } from '../nodes/nodes.ts'
import type { Outcome } from '../nodes/types.ts'
import { wait } from '../nodes/wait.ts'
import { type Batch, blocksOf, carBody } from './batch.ts'
import { POST, type Upload } from './state.ts'

/** A browser opens six connections to a node. If uploads took all, its liveness probes would never leave. */
const CARS_MAX = 'location' in globalThis ? 3 : Number.POSITIVE_INFINITY
/** Interval at which a further batch checks for a free connection, ms. */
const CAR_POLL_MS = 25
let carsInFlight = 0

/** The blocks of a batch whose CIDs are in `only`, or all. */
interface Selection {
  batch: Batch
  only?: ReadonlySet<string> | undefined
}

type CarRequest = Required<Pick<Call, 'type' | 'body'>> & { query: string }

/** Sends blocks, compressed if the node has offered to store them so. */
export async function sendBlocks(upload: Upload, node: NodeAt, selection: Selection): Promise<Outcome> {
  if (node.compression !== undefined && node.acceptsCompressed === true)
    return await sendCar(upload, node, await compressedCar(upload, node.compression, selection))
  const body = carBody(selection.batch, selection.only)
  return await sendCar(upload, node, { type: 'application/vnd.ipld.car', body, query: upload.query })
}

/** Even without a frame it has that type, so that the node does not try to compress the blocks again. */
async function compressedCar(
  upload: Upload,
  compression: Compression,
  { batch, only }: Selection
): Promise<CarRequest> {
  const blocks = blocksOf(batch, only)
  upload.compressor ??= compression.createCompressor()
  const sections = await upload.compressor(blocks)
  const parameters = new URLSearchParams(upload.query)
  parameters.set('uncompressedBytes', `${blocks.reduce((sum, { bytes }) => sum + bytes.length, 0)}`)
  const request = { type: COMPRESSED_CAR_TYPE, query: `?${parameters}` } as const
  if (sections.every(({ uncompressedSize }) => uncompressedSize === undefined))
    return { ...request, body: carBody(batch, only) }
  const parts = await Array.fromAsync(carOf([], sections))
  return { ...request, body: concat(parts) }
}

async function sendCar(upload: Upload, node: NodeAt, { type, body, query }: CarRequest): Promise<Outcome> {
  const { signal } = upload
  const request = { path: `/v1/uploads/${upload.id}/blocks${query}`, type, body, signal }
  while (carsInFlight >= CARS_MAX) await wait(CAR_POLL_MS, signal)
  carsInFlight++
  try {
    return readOutcome(upload, node, await upload.nodes.json(node, { ...request, ...POST }))
  } finally {
    carsInFlight--
  }
}

export async function claimStored(upload: Upload, node: NodeAt, cids: readonly CID[]): Promise<Outcome> {
  const path = `/v1/uploads/${upload.id}/keep${upload.query}`
  const body = JSON.stringify({ cids: cids.map(String) })
  const { signal } = upload
  const request = { path, type: 'application/json', body, signal } as const
  return readOutcome(upload, node, await upload.nodes.json(node, { ...request, ...POST }))
}

/** Also reports the receipts, and records whether the node accepts compressed blocks. */
function readOutcome(upload: Upload, node: NodeAt, reply: unknown): Outcome {
  const outcome = toOutcome(reply)
  node.acceptsCompressed = (reply as { acceptsCompressed?: unknown }).acceptsCompressed === true
  for (const receipt of outcome.receipts ?? []) upload.onReceipt?.(receipt)
  return outcome
}

/** Has the node claim the blocks for a name. Otherwise the upload has claims of its own. */
export async function claimForName(upload: Upload, node: NodeAt): Promise<void> {
  const target = await upload.target()
  if (target === undefined) return
  const { owner, name, ...terms } = target
  const path = `/v1/refs/${owner}/${encodeURIComponent(name)}/uploads/${upload.id}`
  const request = {
    path,
    type: 'application/json',
    body: JSON.stringify(terms),
    signal: upload.signal
  } as const
  const reply = await upload.nodes.json(node, { ...request, ...POST }).catch((error: unknown) => {
    // The commit reports a name that the token may not update, or that is invalid.
    if (!CairnError.is(error, 'FORBIDDEN') && !CairnError.is(error, 'BAD_REQUEST')) throw error
  })
  upload.isDirect = (reply as { direct: boolean } | undefined)?.direct === true
}
