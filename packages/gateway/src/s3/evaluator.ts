/**
 * The policy evaluator. The limits of keys, the policies of keys and buckets, and ACLs all compile to
 * statements, and this pure function judges a request by them: a Deny wins, and then any Allow.
 */
import type { ObjectAttributes } from '@cairn/blocks'
import { FOR_VERSION, type Permission } from './permissions.ts'

/** The server cannot tell the value. A condition on it holds in a Deny, and fails in an Allow. */
export const UNKNOWN = Symbol('unknown')
/** The start of the upload was judged by the value. A condition on it holds only in an Allow. */
export const ALREADY_JUDGED = Symbol('already judged')

export type Undecided = typeof UNKNOWN | typeof ALREADY_JUDGED

export interface AccessRequest {
  /** The id of the access key. Undefined without one. */
  readonly principal: string | undefined
  readonly permission: Permission
  /** In its canonical form, with slashes escaped. */
  readonly bucket: string
  /** Empty in a request to the bucket. */
  readonly key: string
  /** The stored object, if it exists and a statement `needs` it. */
  readonly object?: Pick<ObjectAttributes, 'headers' | 'tags'> | undefined
  /** The value of a condition key, by its name in lower case. Undefined if the request has none. */
  conditionValue(conditionKey: string): string | undefined | Undecided
}

export interface Condition {
  holds(request: AccessRequest): boolean | Undecided
  /** What the server must look up or confirm before the condition is evaluated. */
  readonly needs?: 'object' | 'clock' | undefined
  /** It holds only for the clients of certain networks. */
  readonly limitsAddress?: boolean
}

export interface Statement {
  readonly effect: 'allow' | 'deny'
  readonly permissions: ReadonlySet<Permission>
  hasPrincipal(principal: string | undefined): boolean
  hasResource(request: AccessRequest): boolean
  /** False if no resource of the statement is in the bucket. */
  mayReach(bucket: string): boolean
  /** All must hold. */
  readonly conditions: readonly Condition[]
  /** The request as each server would see it. A Deny applies if it does to any, and an Allow only to all. */
  readonly readingsOf?: (request: AccessRequest) => readonly AccessRequest[]
}

/** `none` means that no statement applies, which refuses the request too. */
export type Verdict = 'allow' | 'deny' | 'none'

export function evaluate(statements: readonly Statement[], request: AccessRequest): Verdict {
  let verdict: Verdict = 'none'
  for (const statement of statements) {
    if (!concerns(statement, request)) continue
    const outcomes = (statement.readingsOf?.(request) ?? [request]).map((one) => applies(statement, one))
    if (statement.effect === 'deny' && outcomes.includes(true)) return 'deny'
    if (statement.effect === 'allow' && !outcomes.includes(false)) verdict = 'allow'
  }
  return verdict
}

function applies({ effect, hasResource, conditions }: Statement, request: AccessRequest): boolean {
  const favourable = effect === 'allow' ? ALREADY_JUDGED : UNKNOWN
  return hasResource(request) && conditions.every(({ holds }) => [true, favourable].includes(holds(request)))
}

/** For a request that names its objects in the body: `none` if no object of the bucket can be allowed. */
export function evaluateAhead(statements: readonly Statement[], request: AccessRequest): Verdict {
  const ofVersions = { ...request, permission: FOR_VERSION[request.permission] ?? request.permission }
  const mayAllow = (one: Statement): boolean =>
    one.effect === 'allow' &&
    (concerns(one, request) || concerns(one, ofVersions)) &&
    one.mayReach(request.bucket)
  return statements.some(mayAllow) ? 'allow' : 'none'
}

export function needs(statements: readonly Statement[], request: AccessRequest, what: Condition['needs']) {
  return statements.some(
    (one) => one.conditions.some(({ needs }) => needs === what) && concerns(one, request)
  )
}

function concerns(statement: Statement, { permission, principal }: AccessRequest): boolean {
  return statement.permissions.has(permission) && statement.hasPrincipal(principal)
}
