/** The two requests of an upload: claim blocks that a node already has, and send those it lacks. */
import type { CID } from 'multiformats/cid'
import { toOutcome } from '../nodes/json.ts'
import type { NodeAt } from '../nodes/nodes.ts'
import type { Outcome } from '../nodes/types.ts'
import type { Upload } from './state.ts'

/** All upload requests are idempotent under the upload's id. */
export const POST = { method: 'POST', repeatable: true } as const

export async function sendCar(up: Upload, node: NodeAt, body: Uint8Array): Promise<Outcome> {
  const path = `/v1/uploads/${up.id}/blocks${up.query}`
  const { signal } = up
  const request = { path, type: 'application/vnd.ipld.car', body, signal } as const
  return reportReceipts(up, toOutcome(await up.nodes.json(node, { ...request, ...POST })))
}

export async function claimStored(up: Upload, node: NodeAt, cids: readonly CID[]): Promise<Outcome> {
  const path = `/v1/uploads/${up.id}/keep${up.query}`
  const body = JSON.stringify({ cids: cids.map(String) })
  const { signal } = up
  const request = { path, type: 'application/json', body, signal } as const
  return reportReceipts(up, toOutcome(await up.nodes.json(node, { ...request, ...POST })))
}

function reportReceipts(up: Upload, outcome: Outcome): Outcome {
  for (const receipt of outcome.receipts ?? []) up.onReceipt?.(receipt)
  return outcome
}
