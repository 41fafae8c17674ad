/** Restricted API tokens and allowed web origins. Both are stored on, and apply only to, the first node. */
import { type List, listOfAll } from './list.ts'
import { jsonPost, type NodeAt, type Nodes } from './nodes.ts'
import type { Signalled } from './types.ts'

export interface Token {
  /** Identifies the token for removal. It is not a credential. */
  id: string
  /** Permissions: `read`, `put`, or `name:NAME` for everything under that name. */
  may: string[]
  createdMs: number
  /** Expiry, ms since 1970. Absent if the token does not expire. */
  expiresMs?: number
}

export interface Tokens {
  /** Creates a token. Its text is returned only this once. @throws BAD_REQUEST */
  add(
    request: { may: readonly string[]; lifetimeMs?: number } & Signalled
  ): Promise<Token & { token: string }>
  /** Oldest first. */
  list(options?: Signalled): List<Token>
  /** @throws NOT_FOUND */
  rm(id: string, options?: Signalled): Promise<void>
}

/** Web origins that may call the node, such as `https://app.example`. */
export interface Origins {
  /** Allows an origin, and returns it in normalized form. @throws BAD_REQUEST */
  add(origin: string, options?: Signalled): Promise<string>
  list(options?: Signalled): List<string>
  /** @throws NOT_FOUND */
  rm(origin: string, options?: Signalled): Promise<void>
}

export function createTokens(nodes: Nodes): Tokens {
  const { add, list, rm } = listAt(nodes, '/v1/tokens')
  return {
    add: async ({ signal, ...request }) => (await add(request, signal)) as Token & { token: string },
    list: ({ signal } = {}) => listOfAll(async () => ((await list(signal)) as { tokens: Token[] }).tokens),
    rm: (id, { signal } = {}) => rm(id, signal)
  }
}

export function createOrigins(nodes: Nodes): Origins {
  const { add, list, rm } = listAt(nodes, '/v1/origins')
  return {
    add: async (origin, { signal } = {}) => ((await add({ origin }, signal)) as { origin: string }).origin,
    list: ({ signal } = {}) => listOfAll(async () => ((await list(signal)) as { origins: string[] }).origins),
    rm: (origin, { signal } = {}) => rm(origin, signal)
  }
}

function listAt(nodes: Nodes, path: string) {
  const first = nodes.all[0] as NodeAt
  return {
    add: (request: object, signal: AbortSignal | undefined) =>
      nodes.json(first, jsonPost(path, request, signal)),
    list: (signal: AbortSignal | undefined): Promise<unknown> => nodes.json(first, { path, signal }),
    async rm(id: string, signal: AbortSignal | undefined): Promise<void> {
      await nodes.json(first, { method: 'DELETE', path: `${path}/${encodeURIComponent(id)}`, signal })
    }
  }
}
