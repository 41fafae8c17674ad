/** Authorization of API tokens by scope. */
import { CairnError } from '@cairn/core'
import type { AccessToken, Right } from '@cairn/node'

/** Who holds a token, and what it may. Only the node's own token may do `all`. */
export type Principal = Partial<Omit<AccessToken, 'may'>> & { may: readonly (Right | 'all')[] }

/**
 * What opens a route: any token, one that may read, one that may put, or one for the name that it changes.
 */
export type Need = 'any' | 'read' | 'put' | 'name'

/**
 * @param needs of which one is enough; with none only the node's own token is
 * @param name that is changed; where none is, a token of any name will do
 * @throws CairnError FORBIDDEN
 */
export function checkRight({ may }: Principal, needs: readonly Need[], name?: string): void {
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
