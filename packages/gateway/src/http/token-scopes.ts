/** Authorization of API tokens by scope. */
import { CairnError } from '@cairn/core'
import type { Right } from '@cairn/node'
import type { Principal, Scope } from '@cairn/node/routes'

/**
 * @param needs any one suffices; if empty, only the node's own token is allowed
 * @param name the name being changed; if absent, any name scope suffices
 * @throws CairnError FORBIDDEN
 */
export function checkRight({ may }: Principal, needs: readonly Scope[], name?: string): void {
  const opens = (right: Right | 'all'): boolean => {
    if (right === 'all') return true
    return needs.some((need) => {
      if (need !== 'name') return need === 'any' || need === right
      return name === undefined ? right.startsWith('name:') : right === `name:${name}`
    })
  }
  if (may.some(opens)) return
  const wanted = needs.map((need) => (need === 'name' ? `name:${name ?? 'NAME'}` : need))
  throw new CairnError(
    'FORBIDDEN',
    `this token does not allow the request; its scopes are ${may.join(', ')}`,
    {
      hint:
        wanted.length === 0
          ? 'use the full-access token, in the file `token` of the data directory'
          : `create another: cairn token add --may ${wanted.join(' (or ')}${')'.repeat(wanted.length - 1)}`
    }
  )
}
