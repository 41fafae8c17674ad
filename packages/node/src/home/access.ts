/** Local tokens and allowed CORS origins, stored in `access.json` in the data directory. */
import { createHash, createHmac, randomBytes } from 'node:crypto'
import { CairnError, omitUndefined } from '@cairn/core'
import * as z from 'zod'
import type { Access, AccessToken, ListedToken, Right, TokenRequest } from '../api/access.ts'
import { serialQueue } from '../base/serial-queue.ts'

const TOKENS_MAX = 1_000
const ORIGINS_MAX = 100
const TOKEN_BYTES = 32
const ID_CHARS = 8
/** Token prefix, so that people and secret scanners recognize a leaked token. */
export const TOKEN_PREFIX = 'cairn_'
/** How long an expired token stays listed and is refused as expired rather than unknown, ms. */
const EXPIRED_RETENTION_MS = 30 * 86_400_000

/** The stored record. It contains only the hexadecimal SHA-256 of each token. */
export interface AccessRecord {
  tokens: readonly (AccessToken & { hash: string })[]
  origins: readonly string[]
}

const storedToken = z.object({
  id: z.string(),
  hash: z.string(),
  may: z.array(
    z.union([z.enum(['read', 'put']), z.templateLiteral([z.enum(['read:', 'name:']), z.string()])])
  ),
  /** The `add:` scopes, which are stored apart from the others. */
  mayAdd: z.array(z.templateLiteral(['add:', z.string()])).optional(),
  createdMs: z.int(),
  expiresMs: z.int().optional(),
  label: z.string().optional()
})

/** Parses `access.json` into an `AccessRecord`. */
export const ACCESS_FIELDS = {
  tokens: z.array(
    storedToken.transform(({ mayAdd = [], ...token }) => ({ ...token, may: [...token.may, ...mayAdd] }))
  ),
  origins: z.array(z.string())
}

/** The content of `access.json`. */
export function storedAccess({ tokens, origins }: AccessRecord): object {
  const isAdd = (scope: Right) => scope.startsWith('add:')
  const stored = tokens.map((token) => ({
    ...token,
    may: token.may.filter((scope) => !isAdd(scope)),
    ...(token.may.some(isAdd) && { mayAdd: token.may.filter(isAdd) })
  }))
  return { tokens: stored, origins }
}

/** The content of `access-sync.json`: the members' token hashes, and when credentials were last used. */
export const syncedAccess = z.object({
  tokenHashes: z.record(z.string(), z.string()),
  lastUses: z.array(z.object({ id: z.string(), atMs: z.int() }))
})
export type SyncedAccess = z.infer<typeof syncedAccess>

/** An entry of `local-sign-ins.json`. */
export const savedSignIn = z.object({
  id: z.string(),
  hash: z.string(),
  mac: z.string(),
  createdMs: z.int(),
  expiresMs: z.int().optional()
})
export type SavedSignIn = z.infer<typeof savedSignIn>

export interface SignInFile {
  saved: readonly SavedSignIn[]
  save(signIns: readonly SavedSignIn[]): Promise<void>
}

const NO_ACCESS: AccessRecord = { tokens: [], origins: [] }

/** @param save persists a record; a change takes effect only after it is saved */
export function createAccess(
  stored: AccessRecord = NO_ACCESS,
  save: (record: AccessRecord) => Promise<void> = async () => {},
  now: () => number = Date.now
): Access {
  let record = stored
  const serialize = serialQueue()
  const change = <T>(plan: () => { to: AccessRecord; result: T }): Promise<T> =>
    serialize(async () => {
      const { to, result } = plan()
      if (to !== record) await save(to)
      record = to
      return result
    })
  const listed = () => record.tokens.filter((token) => isListed(token, now()))

  return {
    tokens: {
      add: (request) =>
        change(() => {
          const tokens = listed()
          if (tokens.length >= TOKENS_MAX) throw tooMany('tokens', TOKENS_MAX)
          const { text, hash, token } = createToken(request, now())
          const to = { ...record, tokens: [...tokens, { ...token, hash }] }
          return { to, result: { ...token, token: text } }
        }),
      list: () => listed().map(({ hash: _, ...token }) => token),
      remove: (id) =>
        change(() => {
          const tokens = record.tokens.filter((token) => token.id !== id)
          const exists = tokens.length < record.tokens.length
          return { to: exists ? { ...record, tokens } : record, result: exists }
        }),
      find(text) {
        // compare hashes, so that timing reveals nothing about a similar token
        const hash = hashOf(text)
        const found = record.tokens.find((token) => token.hash === hash)
        if (found === undefined) return undefined
        const { hash: _, ...token } = found
        return token
      }
    },
    origins: {
      add: (origin) =>
        change(() => {
          if (record.origins.includes(origin)) return { to: record, result: undefined }
          if (record.origins.length >= ORIGINS_MAX) throw tooMany('origins', ORIGINS_MAX)
          return { to: { ...record, origins: [...record.origins, origin] }, result: undefined }
        }),
      list: () => [...record.origins],
      remove: (origin) =>
        change(() => {
          const exists = record.origins.includes(origin)
          const origins = record.origins.filter((other) => other !== origin)
          return { to: exists ? { ...record, origins } : record, result: exists }
        }),
      has: (origin) => record.origins.includes(origin)
    }
  }
}

export type NewToken = Omit<TokenRequest, 'may'> & Pick<ListedToken, 'may'>

export function createToken<Request extends NewToken>(
  { may, lifetimeMs, label }: Request,
  createdMs: number
) {
  const text = TOKEN_PREFIX + randomBytes(TOKEN_BYTES).toString('base64url')
  const hash = hashOf(text)
  const expiresMs = lifetimeMs === undefined ? undefined : createdMs + lifetimeMs
  const scopes = [...new Set<Request['may'][number]>(may)]
  return {
    text,
    hash,
    token: { id: idOf(hash), may: scopes, createdMs, ...omitUndefined({ expiresMs, label }) }
  }
}

export function idOf(hash: string): string {
  return hash.slice(0, ID_CHARS)
}

export function isListed({ expiresMs }: Pick<AccessToken, 'expiresMs'>, nowMs: number): boolean {
  return expiresMs === undefined || expiresMs + EXPIRED_RETENTION_MS > nowMs
}

export function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

/** Binds the token with this hash to a key. */
export function macOf(key: string, hash: string): string {
  return createHmac('sha256', key).update(`api-token/1 ${hash}`).digest('base64url')
}

export function tooMany(what: string, limit: number): CairnError {
  return new CairnError('BAD_REQUEST', `the limit of ${limit} ${what} has been reached`, {
    hint: 'remove an unused one'
  })
}
