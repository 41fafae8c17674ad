/** Restricted API tokens, and the web origins that the first node allows. */
import { type List, listOfAll } from './list.ts'
import { type Call, jsonPost, type Nodes } from './nodes.ts'
import type { Signalled } from './types.ts'

export interface Token {
  /** Identifies the token for removal. It is not a credential. */
  id: string
  /**
   * Permissions: `read`, `put`, `name:NAME` for everything under that name, or `add:BUCKET` for puts under
   * free keys of that bucket. A sign-in has `all`.
   */
  may: string[]
  createdMs: number
  /** Expiry, ms since 1970. Absent if the token does not expire. */
  expiresMs?: number
  label?: string
  /** The latest use on any node, ms since 1970. Absent if none is known. */
  lastUsedMs?: number
  /** Valid on one node only. In a public network every token is. */
  local?: true
  /** The token of a browser that signed in to the web UI. */
  signIn?: true
}

export interface TokenOptions extends Signalled {
  /** Only for the first node. Such tokens need no quorum. */
  local?: boolean
}

export interface Tokens {
  /** Creates a token. Its text is returned only this once. @throws BAD_REQUEST, TOO_FEW_REPLICAS */
  add(
    request: { may: readonly string[]; lifetimeMs?: number; label?: string } & TokenOptions
  ): Promise<Token & { token: string }>
  /** Oldest first. */
  list(options?: TokenOptions): List<Token>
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
  const path = '/v1/tokens'
  const json = (call: Call, local?: boolean) => (local ? nodes.json(nodes.first, call) : nodes.anyJson(call))
  return {
    add: async ({ signal, ...request }) =>
      (await json(jsonPost(path, request, signal), request.local)) as Token & { token: string },
    list: ({ signal, local } = {}) =>
      listOfAll(async () => {
        const reply = await json({ path: local ? `${path}?local=true` : path, signal }, local)
        return (reply as { tokens: Token[] }).tokens
      }),
    rm: async (id, { signal } = {}) => void (await json(removal(path, id, signal)))
  }
}

export function createOrigins(nodes: Nodes): Origins {
  const path = '/v1/origins'
  const json = (call: Call) => nodes.json(nodes.first, call)
  return {
    add: async (origin, { signal } = {}) =>
      ((await json(jsonPost(path, { origin }, signal))) as { origin: string }).origin,
    list: ({ signal } = {}) =>
      listOfAll(async () => ((await json({ path, signal })) as { origins: string[] }).origins),
    rm: async (origin, { signal } = {}) => void (await json(removal(path, origin, signal)))
  }
}

function removal(path: string, id: string, signal: AbortSignal | undefined): Call {
  return { method: 'DELETE', path: `${path}/${encodeURIComponent(id)}`, signal }
}
