/** Validation of requests about tokens and origins. */
import { CairnError, LIFETIME_MAX_MS, toRefName } from '@cairn/core'
import type { Right } from '@cairn/node'
import * as z from 'zod'
import { check } from './schemas.ts'

const RIGHTS_MAX = 100

const TOKEN = z.strictObject({
  /** `read`, `put` or `name:NAME`. */
  may: z.array(z.string().max(1_024)).min(1).max(RIGHTS_MAX),
  lifetimeMs: z.int().positive().max(LIFETIME_MAX_MS).exactOptional()
})
const ORIGIN = z.strictObject({ origin: z.string().max(1_024) })

const SIGN_IN = z.strictObject({ code: z.string().max(64) })

/** @throws CairnError BAD_REQUEST, BAD_NAME */
export function parseTokenRequest(body: unknown): { may: Right[]; lifetimeMs?: number } {
  const { may, ...rest } = check(TOKEN, body)
  return { ...rest, may: may.map(rightIn) }
}

function rightIn(text: string): Right {
  const right = text.trim()
  if (right === 'read' || right === 'put') return right
  if (right.startsWith('name:')) return `name:${toRefName(right.slice(5))}`
  throw new CairnError('BAD_REQUEST', `${JSON.stringify(text)} is not a token scope`, {
    hint: 'use read, put, or name:NAME for write access to one name'
  })
}

/** Exported for the OpenAPI description. */
export const ACCESS_SCHEMAS = { token: TOKEN, origin: ORIGIN, signIn: SIGN_IN }
