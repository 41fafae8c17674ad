/** The requests of an upload: claim blocks that a node already has, and send those it lacks. */
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { toOutcome } from '../nodes/json.ts'
import type { NodeAt } from '../nodes/nodes.ts'
import type { Outcome } from '../nodes/types.ts'
import { wait } from '../nodes/wait.ts'
import type { Upload } from './state.ts'

/** All upload requests are idempotent under the upload's id. */
export const POST = { method: 'POST', repeatable: true } as const

/** A browser opens six connections to a node. If uploads took all, its liveness probes would never leave. */
const CARS_MAX = 'location' in globalThis ? 3 : Number.POSITIVE_INFINITY
/** Interval at which a further batch checks for a free connection, ms. */
const CAR_POLL_MS = 25
let carsInFlight = 0

export async function sendCar(upload: Upload, node: NodeAt, body: Uint8Array): Promise<Outcome> {
  const path = `/v1/uploads/${upload.id}/blocks${upload.query}`
  const { signal } = upload
  const request = { path, type: 'application/vnd.ipld.car', body, signal } as const
  while (carsInFlight >= CARS_MAX) await wait(CAR_POLL_MS, signal)
  carsInFlight++
  try {
    return reportReceipts(upload, toOutcome(await upload.nodes.json(node, { ...request, ...POST })))
  } finally {
    carsInFlight--
  }
}

export async function claimStored(upload: Upload, node: NodeAt, cids: readonly CID[]): Promise<Outcome> {
  const path = `/v1/uploads/${upload.id}/keep${upload.query}`
  const body = JSON.stringify({ cids: cids.map(String) })
  const { signal } = upload
  const request = { path, type: 'application/json', body, signal } as const
  return reportReceipts(upload, toOutcome(await upload.nodes.json(node, { ...request, ...POST })))
}

function reportReceipts(upload: Upload, outcome: Outcome): Outcome {
  for (const receipt of outcome.receipts ?? []) upload.onReceipt?.(receipt)
  return outcome
}

/** Has the node claim the blocks for a name. A node of 0.2.0 lacks the route, and claims as before. */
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
    if (!CairnError.is(error) || !['NOT_FOUND', 'BAD_REQUEST', 'FORBIDDEN'].includes(error.code)) throw error
  })
  upload.isDirect = (reply as { direct: boolean } | undefined)?.direct === true
}
