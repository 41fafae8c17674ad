/** Routes that upload complete files, for programs that do not build blocks themselves. */
import { CairnError, omitUndefined } from '@cairn/core'
import type { StoredFile } from '@cairn/node'
import { cid, type NodeContext, number, PIN_LABEL, PUT_QUERY, text } from '@cairn/node/routes'
import * as z from 'zod'
import { sendWithHeartbeat, type WorkContext } from '../http/heartbeat.ts'
import { parseAddress } from '../web/address.ts'
import { type ServerContext, streamRoute } from './route.ts'

/** `name` labels the pin, if the form gives no file name. */
const QUERY = PUT_QUERY.pick({ replicas: true, ack: true }).extend({ name: PIN_LABEL })

export const FILE_ROUTES = [
  streamRoute('put-files', 'POST /v1/files', {
    summary:
      'Stores and pins the body, or each file of a form. If one fails, the error says how many were ' +
      'stored. Sending the form again creates no duplicates.',
    scopes: ['put'],
    query: QUERY,
    body: 'files',
    response: z.object({ files: z.array(z.object({ name: text.optional(), cid, size: number })) }),
    run({ node, server, req, res, query }) {
      const options = { ...server.heartbeat, afterBody: true }
      return sendWithHeartbeat(res, (work) => storeFiles({ node, req, res }, query, work), options)
    }
  }),
  streamRoute('put-file', 'PUT /name/:name/*path', {
    summary: 'Puts a file under a name.',
    scopes: ['name', 'add'],
    body: 'file',
    response: z.object({ name: text, key: text, cid, size: number, etag: text }),
    run: changeNamedFile
  }),
  streamRoute('remove-file', 'DELETE /name/:name/*path', {
    summary: 'Removes a file from under a name.',
    scopes: ['name'],
    response: 'no-content',
    run: changeNamedFile
  })
]

/** Stores all files, then pins each. */
async function storeFiles(
  { node, req, res }: Omit<ServerContext, 'server'>,
  query: z.output<typeof QUERY>,
  work: WorkContext
) {
  const { name: defaultName, ...options } = query
  const { filesIn } = await import('../web/multipart-form.ts') // loaded on demand, for a faster start
  const stored: { name: string | undefined; file: StoredFile }[] = []
  try {
    for await (const { name = defaultName, bytes } of filesIn(req, res))
      stored.push({ name, file: await node.files.put(bytes, { ...options, signal: work.signal }) })
    if (stored.length === 0)
      throw new CairnError('BAD_REQUEST', 'the form contains no file', {
        hint: 'try curl -F file=@photo.jpg'
      })
    for (const [pinned, { name, file }] of stored.entries()) {
      await node
        .pin(file.cid, omitUndefined({ name, replicas: options.replicas }), work)
        .catch((cause: unknown) => Promise.reject(partialUploadError(cause, pinned, stored.length)))
    }
    return { files: stored.map(({ name, file }) => ({ name, cid: file.cid, size: file.size })) }
  } finally {
    await Promise.all(stored.map(({ file }) => file.release()))
  }
}

/** Earlier pins of the form are not rolled back, because other callers may rely on them by now. */
function partialUploadError(cause: unknown, pinned: number, total: number): unknown {
  if (pinned === 0 || !CairnError.is(cause)) return cause
  const { code, message, shellHint: hint } = cause
  return new CairnError(
    code,
    `${message}; files pinned: ${pinned} of ${total}`,
    omitUndefined({ cause, hint })
  )
}

/** As in the file gateway. */
async function changeNamedFile({
  node,
  server,
  req,
  res,
  principal
}: ServerContext & Pick<NodeContext, 'principal'>): Promise<void> {
  const address = parseAddress(req.url ?? '')
  if (address === undefined) return
  const { changeFile } = await import('../web/put.ts')
  await changeFile(node, address, { req, res, principal, nowMs: Date.now(), heartbeat: server.heartbeat })
}
