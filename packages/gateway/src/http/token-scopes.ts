/** Authorization of API tokens by scope. */
import { CairnError } from '@cairn/core'
import type { Right } from '@cairn/node'
import type { Principal, Scope } from '@cairn/node/routes'

/** How a token writes the scopes that apply to one name. */
const PREFIXES: Partial<Record<Scope, string>> = { 'read-name': 'read:', name: 'name:', add: 'add:' }

/**
 * @param accepted any one suffices; if empty, only full access is allowed
 * @param name the name being read or changed; if absent, the scope of any name suffices
 * @throws CairnError FORBIDDEN
 */
export function checkScope({ may }: Principal, accepted: readonly Scope[], name?: string): void {
  const grantsAccess = (scope: Right | 'all'): boolean => {
    if (scope === 'all') return true
    return accepted.some((required) => {
      const prefix = PREFIXES[required]
      if (prefix === undefined) return required === 'any' || required === scope
      return name === undefined ? scope.startsWith(prefix) : scope === prefix + name
    })
  }
  if (may.some(grantsAccess)) return
  const [first, ...others] = accepted.map((required) =>
    required in PREFIXES ? `${PREFIXES[required]}${name ?? 'NAME'}` : required
  )
  const alternatives = others.length === 0 ? '' : ` (or ${others.join(', or ')})`
  throw new CairnError(
    'FORBIDDEN',
    `this token does not allow the request; its scopes are ${may.join(', ')}`,
    {
      hint:
        first === undefined
          ? 'use the full-access token, in the file `token` of the data directory'
          : `create another: cairn token add --may ${first}${alternatives}`
    }
  )
}
