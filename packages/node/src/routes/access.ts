/** Routes of restricted tokens and allowed origins. */
import { CairnError, LIFETIME_MAX_MS, toRefName } from '@cairn/core'
import * as z from 'zod'
import type { ListedToken, Right } from '../api/index.ts'
import { checkIssuedHere, route } from './route.ts'
import { atMs, flag, shapeOf, text } from './schemas.ts'

const SCOPES_MAX = 100

/** The request fields that tokens and S3 keys have in common. */
export const CREDENTIAL_FIELDS = {
  label: z
    .string()
    .trim()
    .regex(/^\P{Cc}{1,100}$/u, 'must have 1 to 100 characters on one line')
    .exactOptional()
    .describe('says who uses it'),
  lifetimeMs: z.int().positive().max(LIFETIME_MAX_MS).exactOptional().describe('default: until it is revoked')
}
export const LAST_USE = atMs.optional().describe('the latest use on any node; absent if none is known')

const tokenFields = {
  id: text,
  may: z.array(
    z.union([
      z.enum(['read', 'put', 'all']),
      z.templateLiteral([z.enum(['read:', 'name:', 'add:']), z.string()])
    ])
  ),
  createdMs: atMs,
  expiresMs: atMs.optional(),
  label: text.optional(),
  local: z.literal(true).optional().describe('valid on this node only'),
  signIn: z.literal(true).optional().describe('the token of a browser')
}
const token = shapeOf<ListedToken>()(z.object({ ...tokenFields, lastUsedMs: LAST_USE }), 'Token')

export const ACCESS_ROUTES = [
  route('token', 'GET /v1/token', {
    summary: 'Permissions of the token in this request.',
    scopes: ['any'],
    response: z
      .object(tokenFields)
      .partial({ id: true, createdMs: true })
      .extend({ issuedElsewhere: z.literal(true).optional().describe('another node issued it') }),
    run: ({ principal }) => principal
  }),
  route('tokens', 'GET /v1/tokens', {
    summary: 'Lists the restricted tokens and the sign-ins.',
    query: z.object({
      local: z.enum(['true', 'false']).exactOptional().describe('only those of this node; needs no quorum')
    }),
    response: z.object({ tokens: z.array(token) }),
    run: async ({ node, query }) => ({
      tokens: await node.credentials.listTokens({ local: query.local === 'true' })
    })
  }),
  route('add-token', 'POST /v1/tokens', {
    summary: 'Creates a restricted token. Its secret is returned only once.',
    body: z.strictObject({
      may: z.array(z.string().max(1_024)).min(1).max(SCOPES_MAX),
      ...CREDENTIAL_FIELDS,
      local: flag.exactOptional().describe('valid on this node only, and even without a quorum')
    }),
    response: token.extend({ token: text }),
    run({ node, body, principal }) {
      if (body.local) checkIssuedHere({ node, principal }, 'create local tokens')
      return node.credentials.addToken({ ...body, may: body.may.map(parseScope) }, principal)
    }
  }),
  route('remove-token', 'DELETE /v1/tokens/:id', {
    summary: 'Revokes a token or a sign-in.',
    async run({ node, params: { id } }) {
      if (await node.credentials.removeToken(id)) return
      throw new CairnError('NOT_FOUND', `there is no token ${id}`, {
        hint: 'cairn token ls lists them; a local token is revoked on its own node'
      })
    }
  }),
  route('origins', 'GET /v1/origins', {
    summary: 'Lists the origins allowed by CORS.',
    response: z.object({ origins: z.array(text) }),
    run: ({ node }) => ({ origins: node.access.origins.list() })
  }),
  route('add-origin', 'POST /v1/origins', {
    summary: 'Allows an origin.',
    body: z.strictObject({ origin: z.string().max(1_024) }),
    response: z.object({ origin: text }),
    async run({ node, body, principal }) {
      checkIssuedHere({ node, principal }, 'allow an origin')
      const origin = originOf(body.origin)
      await node.access.origins.add(origin)
      return { origin }
    }
  }),
  route('remove-origin', 'DELETE /v1/origins/:origin', {
    summary: 'Removes an allowed origin.',
    response: z.object({ origin: text }),
    async run({ node, params }) {
      const origin = originOf(params.origin)
      if (await node.access.origins.remove(origin)) return { origin }
      throw new CairnError('NOT_FOUND', `${origin} was not added with this command`, {
        hint: 'cairn origin ls lists the added origins; others come from cairn.toml or --origin'
      })
    }
  })
]

function parseScope(input: string): Right {
  const scope = input.trim()
  if (scope === 'read' || scope === 'put') return scope
  if (scope.startsWith('read:')) return `read:${toRefName(scope.slice(5))}`
  if (scope.startsWith('name:')) return `name:${toRefName(scope.slice(5))}`
  if (scope.startsWith('add:')) return `add:${toRefName(scope.slice(4))}`
  throw new CairnError('BAD_REQUEST', `${JSON.stringify(input)} is not a token scope`, {
    hint: 'use read, put, read:NAME or name:NAME to read or write one name, or add:BUCKET for new keys only'
  })
}

/**
 * Normalizes an origin as browsers send it: `https://App.example/` becomes `https://app.example`. `null` is
 * the origin of local files and of any sandboxed frame.
 * @throws CairnError BAD_REQUEST
 */
export function originOf(text: string): string {
  const written = text.trim()
  const url = URL.parse(written)
  if (written === 'null') return written
  if (url !== null && /^https?:$/.test(url.protocol)) return url.origin
  const [hint, what] =
    written === '*'
      ? ['it would let every website read the data of this node; list the allowed origins instead', '"*"']
      : ['use a form such as https://app.example or http://localhost:5173', JSON.stringify(text)]
  throw new CairnError('BAD_REQUEST', `${what} is not a valid origin`, { hint })
}
