/** The node's part in the failover of clients: the list of members that they may use, and its own proof. */
import { apiProofStatement, CairnError, hasOneOwner } from '@cairn/core'
import type { ApiFailover, PeerInfo, Principal } from '../api/index.ts'
import type { Shell } from '../shell/shell.ts'

export function createApiFailover(
  shell: Pick<Shell, 'crypto' | 'network' | 'secrets'>,
  peers: () => PeerInfo[]
): ApiFailover {
  const mayLeaveNode = async ({ may, local, issuedElsewhere }: Principal): Promise<boolean> => {
    if (!hasOneOwner(shell.network) || local) return false
    // Whoever learns this node's own token with full access can use its encryption key, which others lack.
    const opensKey = may.includes('all') && !issuedElsewhere
    return !opensKey || (await shell.secrets()).length === 0
  }
  return {
    async members(principal) {
      if (!(await mayLeaveNode(principal))) return []
      return peers().flatMap(({ id, state, http }) => {
        return state === 'alive' && http !== undefined ? [{ id, url: http }] : []
      })
    },
    prove(challenge) {
      const url = peers().find(({ self }) => self)?.http
      if (url !== undefined) return shell.crypto.sign(apiProofStatement(url, challenge))
      throw new CairnError('NOT_FOUND', 'this node has announced no URL of its API', {
        hint: 'give its URL to the client'
      })
    }
  }
}
