/** Whole-file upload routes, for programs that do not build blocks themselves. */
import { CairnError, omitUndefined } from '@cairn/core'
import type { CairnNode, StoredFile } from '@cairn/node'
import {
  acceptsNdjson,
  bodyReceived,
  type HeartbeatOptions,
  sendWithHeartbeat,
  type Work
} from '../http/heartbeat.ts'
import { queryOf, SCHEMAS } from '../http/schemas.ts'
import { parseAddress } from '../web/address.ts'
import type { BulkRequest } from './table.ts'

interface Kept {
  name: string | undefined
  file: StoredFile
}

/** `POST /v1/files`: stores all files, then pins each. */
export function putFiles(
  node: CairnNode,
  request: BulkRequest,
  late: Pick<HeartbeatOptions, 'heartbeat' | 'onBug'>
): Promise<void> {
  const { req, res } = request
  const options = { ...late, lines: acceptsNdjson(req), after: bodyReceived(req) }
  return sendWithHeartbeat(res, (work) => storeFiles(node, request, work), options)
}

async function storeFiles(node: CairnNode, { req, query }: BulkRequest, work: Work): Promise<object> {
  const { signal } = work
  const { name: usual, ...options } = queryOf(SCHEMAS.putFiles, query)
  const { filesIn } = await import('../web/multipart-form.ts') // loaded on demand, for a faster start
  const kept: Kept[] = []
  try {
    for await (const { name = usual, bytes } of filesIn(req))
      kept.push({ name, file: await node.files.put(bytes, { ...options, signal }) })
    if (kept.length === 0)
      throw new CairnError('BAD_REQUEST', 'the form holds no file', { hint: 'as in curl -F file=@photo.jpg' })
    for (const [before, { name, file }] of kept.entries()) {
      await node
        .pin(file.cid, omitUndefined({ name, replicas: options.replicas }), work)
        .catch((cause: unknown) => Promise.reject(partialUploadError(cause, before, kept.length)))
    }
    return { files: kept.map(({ name, file: { cid, size } }) => ({ name, cid, size })) }
  } finally {
    await Promise.all(kept.map(({ file }) => file.release()))
  }
}

/** Earlier pins of the form are not rolled back, because other callers may rely on them by now. */
function partialUploadError(cause: unknown, before: number, all: number): unknown {
  if (before === 0 || !CairnError.is(cause)) return cause
  const { code, message, shellHint: hint } = cause
  return new CairnError(code, `${message}; files kept: ${before} of ${all}`, omitUndefined({ cause, hint }))
}

/** `PUT` and `DELETE` of `/name/NAME/path`, as in the file gateway. */
export async function changeNamedFile(
  node: CairnNode,
  { req, res }: BulkRequest,
  late: Pick<HeartbeatOptions, 'heartbeat' | 'onBug'>
): Promise<void> {
  const address = parseAddress(req.url ?? '')
  if (address === undefined) return
  const { changeFile } = await import('../web/put.ts')
  await changeFile(node, address, { req, res, nowMs: Date.now(), late })
}
