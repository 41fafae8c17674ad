/** Scoped tokens and allowed CORS origins, stored in `access.json` in the data directory. */
import { createHash, randomBytes } from 'node:crypto'
import { CairnError } from '@cairn/core'
import type { Access, AccessToken, Right } from '../api/access.ts'
import { serialQueue } from '../base/serial-queue.ts'

const TOKENS_MAX = 1_000
const ORIGINS_MAX = 100
const TOKEN_BYTES = 32
const ID_BYTES = 4
/** Token prefix, so that people and secret scanners recognize a leaked token. */
const PREFIX = 'cairn_'
/** How long an expired token stays listed and is refused as expired rather than unknown, ms. */
const EXPIRED_RETENTION_MS = 30 * 86_400_000

/** The stored record. It contains only the hexadecimal SHA-256 of each token. */
export interface AccessRecord {
  tokens: readonly (AccessToken & { hash: string })[]
  origins: readonly string[]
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
  const isListed = ({ expiresMs }: AccessToken): boolean =>
    expiresMs === undefined || expiresMs + EXPIRED_RETENTION_MS > now()

  return {
    tokens: {
      add: ({ may, lifetimeMs }) =>
        change(() => {
          const tokens = record.tokens.filter(isListed)
          if (tokens.length >= TOKENS_MAX) throw tooMany('tokens', TOKENS_MAX)
          const text = PREFIX + randomBytes(TOKEN_BYTES).toString('base64url')
          const token = createToken(may, now(), lifetimeMs)
          const to = { ...record, tokens: [...tokens, { ...token, hash: hashOf(text) }] }
          return { to, result: { ...token, token: text } }
        }),
      list: () => record.tokens.filter(isListed).map(({ hash: _, ...token }) => token),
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

function createToken(may: readonly Right[], createdMs: number, lifetimeMs: number | undefined): AccessToken {
  const expiry = lifetimeMs === undefined ? {} : { expiresMs: createdMs + lifetimeMs }
  return { id: randomBytes(ID_BYTES).toString('hex'), may: [...new Set(may)], createdMs, ...expiry }
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

function tooMany(what: string, limit: number): CairnError {
  return new CairnError('BAD_REQUEST', `the limit of ${limit} ${what} has been reached`, {
    hint: 'remove an unused one'
  })
}
