/** Admission to a private network: invites, and the expulsion of nodes. */
import { toText } from './json.ts'
import type { NodeAt, Nodes } from './nodes.ts'
import type { Signalled } from './types.ts'

export interface InviteLimits {
  /** How long the invite admits nodes, ms. Nodes that have joined stay. */
  lifetimeMs?: number
  /** Admits one node only. */
  once?: boolean
}

export interface Revocation {
  /** The nodes that remain. One that has not confirmed accepts the old secret until it meets one that has. */
  nodes: { id: string; name: string; confirmed: boolean }[]
}

export interface Expulsion extends Revocation {
  id: string
  name: string
  /** If the node had been expelled before: when, ms since 1970. Nothing was changed then. */
  earlierMs?: number
}

export interface AdmissionCalls {
  /** An invite string with which another machine can join the network. Limits need a private network. */
  invite(options?: InviteLimits & Signalled): Promise<string>
  /** Replaces the network secret, so that no earlier invite works. All nodes stay. */
  revokeInvites(options?: Signalled): Promise<Revocation>
  /** Removes a node, given by name or id, for good, and replaces the network secret. */
  expel(node: string, options?: Signalled): Promise<Expulsion>
}

export function admissionCalls(nodes: Pick<Nodes, 'json' | 'anyJson'>, first: NodeAt): AdmissionCalls {
  const post = (path: string, body: object, signal: Signalled['signal']) =>
    nodes.json(first, { method: 'POST', path, body: JSON.stringify(body), type: 'application/json', signal })
  return {
    async invite({ signal, lifetimeMs, once } = {}) {
      const isLimited = lifetimeMs !== undefined || once
      const said = isLimited
        ? post('/v1/invites', { lifetimeMs, once }, signal)
        : nodes.anyJson({ path: '/v1/invite', signal })
      return toText(await said, 'invite')
    },
    revokeInvites: async ({ signal } = {}) =>
      (await nodes.json(first, { method: 'DELETE', path: '/v1/invites', signal })) as Revocation,
    expel: async (node, { signal } = {}) => (await post('/v1/expulsions', { node }, signal)) as Expulsion
  }
}
