/** Routes of restricted tokens and allowed origins. */
import { CairnError, LIFETIME_MAX_MS, toRefName } from '@cairn/core'
import * as z from 'zod'
import type { AccessToken, Right } from '../api/index.ts'
import { route } from './route.ts'
import { atMs, number, shapeOf, text } from './schemas.ts'

const SCOPES_MAX = 100

const token = shapeOf<AccessToken>()(
  z.object({
    id: text,
    may: z.array(z.union([z.enum(['read', 'put']), z.templateLiteral(['name:', z.string()])])),
    createdMs: atMs,
    expiresMs: atMs.optional()
  }),
  'Token'
)

export const ACCESS_ROUTES = [
  route('token', 'GET /v1/token', {
    summary: 'Permissions of the token in this request.',
    scopes: ['any'],
    response: z.object({
      may: z.array(text),
      ...{ id: text.optional(), createdMs: number.optional(), expiresMs: number.optional() }
    }),
    run: ({ principal }) => principal
  }),
  route('tokens', 'GET /v1/tokens', {
    summary: 'Lists the restricted tokens.',
    response: z.object({ tokens: z.array(token) }),
    run: ({ node }) => ({ tokens: node.access.tokens.list() })
  }),
  route('add-token', 'POST /v1/tokens', {
    summary: 'Creates a restricted token. Its secret is returned only once.',
    body: z.strictObject({
      may: z.array(z.string().max(1_024)).min(1).max(SCOPES_MAX),
      lifetimeMs: z.int().positive().max(LIFETIME_MAX_MS).exactOptional()
    }),
    response: token.extend({ token: text }),
    run: ({ node, body }) => node.access.tokens.add({ ...body, may: body.may.map(parseScope) })
  }),
  route('remove-token', 'DELETE /v1/tokens/:id', {
    summary: 'Revokes a token.',
    async run({ node, params: { id } }) {
      if (await node.access.tokens.remove(id)) return
      throw new CairnError('NOT_FOUND', `this node has no token ${id}`, { hint: 'cairn token ls lists them' })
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
    async run({ node, body }) {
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
  if (scope.startsWith('name:')) return `name:${toRefName(scope.slice(5))}`
  throw new CairnError('BAD_REQUEST', `${JSON.stringify(input)} is not a token scope`, {
    hint: 'use read, put, or name:NAME for write access to one name'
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
