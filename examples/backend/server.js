/**
 * Stores users' files in one bucket, under a prefix for each user. Bodies are streamed in both directions.
 * A real server takes the user from its session, not from the path.
 *
 *   PUT, GET, DELETE /USER/FILE    one file
 *   GET /USER/                     the user's files, as JSON
 */
import { createServer } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { CairnError, createClient } from 'cairn-client'

const { CAIRN_URL: url = 'http://127.0.0.1:7401', CAIRN_TOKEN: token = '', PORT: port = 3000 } = process.env
const files = createClient({ url, token }).bucket('user-files')

/**
 * @param {import('node:http').IncomingMessage} req
 * @param {import('node:http').ServerResponse} res
 */
async function respond(req, res) {
  const key = decodeURIComponent(new URL(req.url ?? '/', 'http://localhost').pathname.slice(1))
  if (!/^[^/]+\//.test(key)) return res.writeHead(404).end()
  if (req.method === 'PUT') {
    await files.put(key, req)
    return res.writeHead(201).end()
  }
  if (req.method === 'DELETE') {
    await files.rm(key)
    return res.writeHead(204).end()
  }
  if (req.method !== 'GET') return res.writeHead(405).end()
  if (key.endsWith('/')) {
    const found = await files.list({ prefix: key })
    const listing = found.map((file) => ({ name: file.key.slice(key.length), size: file.size }))
    return res.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(listing))
  }
  const file = await files.get(key)
  if (file === undefined) return res.writeHead(404).end()
  // As an attachment, so that one user's HTML never runs on this origin.
  res.writeHead(200, { 'content-length': file.size, 'content-disposition': 'attachment' })
  return pipeline(file, res)
}

const server = createServer((req, res) => {
  respond(req, res).catch((error) => {
    console.error(error)
    if (res.headersSent) res.destroy()
    else if (error.name === 'URIError') res.writeHead(400).end()
    else res.writeHead(CairnError.is(error) && error.retryable ? 503 : 500).end()
  })
})
server.listen(Number(port), '127.0.0.1', () => {
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())
  console.log(`http://127.0.0.1:${port}`)
})
