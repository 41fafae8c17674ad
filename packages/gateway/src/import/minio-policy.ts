/**
 * Rewriting of a statement from a bucket's policy in MinIO, so that it has the same effect under AWS's rules,
 * which Cairn follows. `scripts/policy-check.ts` finds the differences.
 */
import { misfitOf } from '../s3/new-policy.ts'
import { IN_MINIO, type Permission } from '../s3/permissions.ts'
import { holdsFor, type PolicyCondition } from '../s3/policy-conditions.ts'
import type { PolicyStatement } from '../s3/policy-parser.ts'
import { NEVER_ABSENT_IN_MINIO } from '../s3/policy-readings.ts'

export type Fields = Record<string, unknown>
type Entry = Pick<PolicyCondition, 'operator' | 'key' | 'values'>

/** MinIO applies a bucket's policy only to requests without a key. Its own spelling is in lower case. */
const ONLY_ANONYMOUS: Entry = { operator: 'StringEquals', key: 'aws:PrincipalType', values: ['Anonymous'] }
const NAMES_PRINCIPAL = /aws:(username|userid|principaltype)/i

/**
 * Undefined if the statement has no effect in MinIO. Otherwise the same object, unless it must change.
 * @param hasDeny whether the policy has one. Without one, a plain Allow gives a key only what anybody has. It
 * then stays as it is, because `mc anonymous set none` removes no grant that has a condition
 */
export function asInMinio(fields: Fields, statement: PolicyStatement, hasDeny: boolean): Fields | undefined {
  const original = statement.conditions
  const rewritten = original.map(withEmptyText)
  const actions = actionsOf(statement)
  if (rewritten.includes(undefined) || actions?.length === 0) return undefined
  const entries = [
    ...rewritten.flatMap((one) => one ?? []),
    ...(hasDeny || NAMES_PRINCIPAL.test(JSON.stringify(fields)) ? [ONLY_ANONYMOUS] : [])
  ]
  const isSame = entries.length === original.length && entries.every((entry, i) => entry === original[i])
  if (isSame && actions === undefined) return fields
  return { ...fields, ...(actions && { Action: actions }), Condition: conditionOf(entries) }
}

function conditionOf(entries: readonly Entry[]): Record<string, Fields> {
  const condition: Record<string, Fields> = {}
  for (const { operator, key, values } of entries)
    condition[operator] = { ...condition[operator], [key]: values }
  return condition
}

/** The conditions that treat an absent key as this one treats the empty text. Undefined if it never holds. */
function withEmptyText(condition: PolicyCondition): Entry[] | undefined {
  const { operator, key, values } = condition
  if (!NEVER_ABSENT_IN_MINIO.test(key)) return [condition]
  const holdsIfEmpty = holdsFor(condition, '')
  // The outcome is constant, because the key is always present, or always empty without an access key.
  if (operator === 'Null' || NAMES_PRINCIPAL.test(key)) return holdsIfEmpty ? [] : undefined
  if (holdsIfEmpty === holdsFor(condition, undefined)) return [condition]
  if (holdsIfEmpty) return [{ operator: `${operator}IfExists`, key, values }]
  return [condition, { operator: 'Null', key, values: ['false'] }]
}

/**
 * In MinIO the action GetObjectVersion includes GetObject, deleting a version needs DeleteObject, and no
 * wildcard covers ACLs. Undefined if none of that changes the statement.
 */
function actionsOf(statement: PolicyStatement): string[] | undefined {
  const { effect, actions, permissions } = statement
  const needsRead = actions.includes('s3:GetObjectVersion') && !permissions.has('s3:GetObject')
  const added = needsRead ? ['s3:GetObject'] : []
  const isExcess = (one: Permission): boolean =>
    one in IN_MINIO || (one === 's3:DeleteObjectVersion' && !permissions.has('s3:DeleteObject'))
  const effective = [...permissions].filter((one) => misfitOf(statement, one, 'bucket') === undefined)
  if (effect === 'allow' && effective.some(isExcess))
    return [...effective.filter((one) => !isExcess(one)), ...added]
  return needsRead ? [...actions, ...added] : undefined
}
