/**
 * Rewriting of a statement from a bucket's policy in MinIO, so that it has the same effect under AWS's rules,
 * which Cairn follows. `scripts/policy-check.ts` finds the differences.
 */
import type { AccessRequest } from '../s3/evaluator.ts'
import type { Permission } from '../s3/permissions.ts'
import { parseConditions } from '../s3/policy-conditions.ts'
import type { PolicyStatement } from '../s3/policy-parser.ts'

export type Fields = Record<string, unknown>
type Entry = readonly [operator: string, key: string, values: unknown]

/** MinIO gives these keys the empty text in a request that lacks them. */
const NEVER_ABSENT = /^aws:(Referer|UserAgent|username|userid)$/i
/** MinIO applies a bucket's policy only to requests without a key. Its own spelling is in lower case. */
const ONLY_ANONYMOUS: Entry = ['StringEquals', 'aws:PrincipalType', 'Anonymous']
const NAMES_PRINCIPAL = /aws:(username|userid|principaltype)/i

/**
 * Undefined if the statement has no effect in MinIO. Otherwise the same object, unless it must change.
 * @param hasDeny whether the policy has one. Without one, a plain Allow gives a key only what anybody has. It
 * then stays as it is, because `mc anonymous set none` removes no grant that has a condition
 */
export function asInMinio(fields: Fields, statement: PolicyStatement, hasDeny: boolean): Fields | undefined {
  const original = Object.entries((fields.Condition ?? {}) as Record<string, Fields>).flatMap(
    ([operator, keys]) => Object.entries(keys).map(([key, values]): Entry => [operator, key, values])
  )
  const rewritten = original.map(withEmptyText)
  const actions = actionsOf(fields, statement)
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
  for (const [operator, key, values] of entries)
    condition[operator] = { ...condition[operator], [key]: values }
  return condition
}

/** The conditions that treat an absent key as this one treats the empty text. Undefined if it never holds. */
function withEmptyText(entry: Entry): Entry[] | undefined {
  const [operator, key, values] = entry
  if (!NEVER_ABSENT.test(key)) return [entry]
  const holdsFor = (value: string | undefined): boolean => {
    const request: AccessRequest = {
      principal: undefined,
      permission: 's3:GetObject',
      bucket: '',
      key: '',
      conditionValue: () => value
    }
    return parseConditions(conditionOf([entry])).every(({ holds }) => holds(request) === true)
  }
  if (operator === 'Null') return holdsFor('') ? [] : undefined
  if (holdsFor('') === holdsFor(undefined)) return [entry]
  return holdsFor('') ? [[`${operator}IfExists`, key, values]] : [entry, ['Null', key, 'false']]
}

/**
 * In MinIO the action GetObjectVersion includes GetObject, and deleting a version needs DeleteObject.
 * Undefined if neither changes the statement.
 */
function actionsOf({ Action }: Fields, { effect, permissions }: PolicyStatement): Permission[] | undefined {
  const needsRead = [Action].flat().includes('s3:GetObjectVersion') && !permissions.has('s3:GetObject')
  const isVoidDelete =
    effect === 'allow' && permissions.has('s3:DeleteObjectVersion') && !permissions.has('s3:DeleteObject')
  if (!needsRead && !isVoidDelete) return undefined
  const remaining = [...permissions].filter((one) => !isVoidDelete || one !== 's3:DeleteObjectVersion')
  return needsRead ? [...remaining, 's3:GetObject'] : remaining
}
