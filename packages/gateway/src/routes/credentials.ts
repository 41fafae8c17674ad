/** Routes of the credentials that replace a token: S3 access keys, sign-in codes and links. */
import { parseCid } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import {
  CREDENTIAL_FIELDS,
  checkIssuedHere,
  flag,
  LAST_USE,
  number,
  type Principal,
  text
} from '@cairn/node/routes'
import * as z from 'zod'
import { tokenOf } from '../http/bearer-token.ts'
import { isFromLocalPage } from '../http/local-authority.ts'
import { checkScope } from '../http/token-scopes.ts'
import { noSuchKey } from '../s3/access-keys.ts'
import { jsonRoute, streamRoute } from './route.ts'

const LINK_LIFETIME_MS_MAX = 366 * 86_400_000
/** Enough for the longest policy with all its quotes and line breaks escaped. */
const KEY_BODY_BYTES_MAX = 64 * 1024

const s3Key = z.object({
  id: text,
  secret: text,
  createdMs: number,
  readOnly: flag,
  noDelete: flag.optional(),
  prefix: text.optional(),
  objectsOnly: flag.optional(),
  policy: text.optional(),
  buckets: z.array(text).optional(),
  label: text.optional(),
  expiresMs: number.optional(),
  lastUsedMs: LAST_USE
})

/** The web UI's path with a code. Browsers never send the fragment, and the page removes it at once. */
export const pathToSignIn = (code: string): string => `/#sign-in=${code}`

export const CREDENTIAL_ROUTES = [
  jsonRoute('s3-keys', 'GET /v1/s3/keys', {
    summary: 'Lists the S3 access keys.',
    response: z.object({ keys: z.array(s3Key) }),
    async run({ node, server, principal }) {
      const keys = (await server.keyRing.list()).filter((key) => !(key.private && principal?.issuedElsewhere))
      return { keys: await node.credentials.withLastUse(keys) }
    }
  }),
  jsonRoute('add-s3-key', 'POST /v1/s3/keys', {
    summary: 'Creates or imports an S3 access key.',
    body: z.strictObject({
      buckets: z.array(text.min(1).max(255)).min(1).max(100).exactOptional(),
      ...CREDENTIAL_FIELDS,
      readOnly: flag.exactOptional(),
      noDelete: flag.exactOptional().describe('adds objects, but neither deletes nor overwrites them'),
      prefix: text.max(1_024).exactOptional().describe('reaches only the keys that begin with this'),
      objectsOnly: flag
        .exactOptional()
        .describe('reads, writes and deletes objects, but changes no settings'),
      policy: text.exactOptional().describe('an IAM policy as JSON text, instead of the other limits'),
      id: text.max(1_024).exactOptional().describe('with secret, imports an existing key'),
      secret: text.max(1_024).exactOptional(),
      private: flag
        .exactOptional()
        .describe('opens encrypted buckets; works only on nodes with the encryption key'),
      makePrivate: text
        .max(128)
        .exactOptional()
        .describe('id of a key to make private, instead of creating one')
    }),
    bodyBytesMax: KEY_BODY_BYTES_MAX,
    response: s3Key,
    run({ node, server, principal, body: { makePrivate, ...options } }) {
      if (options.private || makePrivate !== undefined)
        checkIssuedHere({ node, principal }, 'create private S3 keys')
      if (makePrivate !== undefined) return server.keyRing.makePrivate(makePrivate)
      return server.keyRing.add(principal?.issuedElsewhere ? { ...options, private: false } : options)
    }
  }),
  jsonRoute('label-s3-key', 'POST /v1/s3/keys/:id', {
    summary: 'Sets the label of an S3 access key.',
    body: z.strictObject({ label: CREDENTIAL_FIELDS.label.unwrap() }),
    run: async ({ server, params, body }) => void (await server.keyRing.setLabel(params.id, body.label))
  }),
  jsonRoute('remove-s3-key', 'DELETE /v1/s3/keys/:id', {
    summary: 'Revokes an S3 access key.',
    async run({ server, params: { id } }) {
      if (!(await server.keyRing.remove(id))) throw noSuchKey(id)
    }
  }),
  jsonRoute('add-sign-in', 'POST /v1/sign-ins', {
    summary: 'Creates a single-use sign-in link for the web UI, valid for an hour.',
    response: z.object({
      path: text,
      wrappingKey: text.describe('the browser that uses the link within five minutes receives it too')
    }),
    run({ node, server, principal }) {
      const code = node.credentials.addSignInCode(principal)
      return { path: pathToSignIn(code), wrappingKey: server.wrappingKeys.add(code) }
    }
  }),
  jsonRoute('sign-in', 'POST /v1/sign-in', {
    summary: 'Exchanges a sign-in code for a token with full access.',
    access: 'open',
    body: z.strictObject({ code: text.max(64) }),
    response: z.object({
      token: text,
      wrappingKey: text.optional(),
      localKey: text
        .optional()
        .describe("only for a link of `cairn open`, in a browser on the node's machine")
    }),
    async run({ node, server, req, body }) {
      const token = await server.limitSignIns(req, () => node.credentials.signIn(body.code))
      if (token === undefined) {
        throw new CairnError('UNAUTHORIZED', 'this sign-in link was already used, or is older than an hour', {
          hint: 'run cairn open for a new link'
        })
      }
      const localKey = isFromLocalPage(req) ? await server.local?.keys.issue(body.code, token) : undefined
      return { token, wrappingKey: server.wrappingKeys.take(body.code), localKey }
    }
  }),
  jsonRoute('wrapping-key', 'POST /v1/wrapping-key', {
    summary: 'Returns the key under which the web UI stores the encryption key, for this token only.',
    scopes: ['any'],
    body: z.strictObject({ sealed: text.max(1_024).exactOptional().describe('from the first response') }),
    response: z.object({ wrappingKey: text, sealed: text }),
    run: ({ server, req, body }) =>
      server.wrappingKeys.forStorage(`${req.headers.authorization}`, body.sealed)
  }),
  jsonRoute('link-content', 'POST /v1/content/:cid', {
    summary: 'Creates an expiring link that opens one file or folder without a token.',
    scopes: ['read', 'read-name'],
    query: z.object({
      path: text
        .max(4_096)
        .exactOptional()
        .describe('file or folder below the CID; the link opens nothing else'),
      lifetimeMs: z.coerce
        .number()
        .int()
        .min(1)
        .max(LINK_LIFETIME_MS_MAX)
        .exactOptional()
        .describe('default: one week; the link also ends with the token of this request'),
      title: text
        .min(1)
        .max(1_024)
        .exactOptional()
        .describe('lists the link under this title, and makes it revocable')
    }),
    response: z.object({ path: text, untilMs: number }),
    run({ server, req, principal, params, query }) {
      const { may, expiresMs } = principal as Principal
      // A page's visitors hold its token, and must not fill the node's list of links.
      if (query.title !== undefined) checkScope({ may }, ['read'])
      const issuer = { token: tokenOf(req) as string, expiresMs }
      return server.links.add(parseCid(params.cid), { ...query, issuer })
    }
  }),
  streamRoute('content', 'GET /v1/content/:key/*path', {
    summary: 'Opens a link: a file as it is, a folder as a zip, or as a page in a browser.',
    access: 'open',
    query: z.object({
      filename: text.optional().describe('file name for the download'),
      // Other values are ignored, as in the file gateway.
      download: text.optional().meta({ enum: ['true'], description: 'download instead of displaying' })
    }),
    response: { contentType: 'application/octet-stream' },
    run: (request) => request.server.links.send(request)
  }),
  jsonRoute('links', 'GET /v1/links', {
    summary: 'Lists the revocable links that have not expired.',
    response: z.object({
      links: z.array(z.object({ id: text, title: text, path: text, createdMs: number, untilMs: number }))
    }),
    run: ({ node }) => ({ links: node.links.list(Date.now()) })
  }),
  jsonRoute('remove-link', 'DELETE /v1/links/:id', {
    summary: 'Revokes a link.',
    run: ({ node, params }) => node.links.remove(params.id)
  })
]
