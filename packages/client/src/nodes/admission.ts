/** Admission to a private network: invites, and the expulsion of nodes. */
import { toText } from './json.ts'
import { jsonPost, type NodeAt, type Nodes } from './nodes.ts'
import type { Signalled } from './types.ts'

export interface InviteLimits {
  /** How long the invite admits nodes, ms, or `Infinity`. Default: seven days. Joined nodes stay. */
  lifetimeMs?: number
  /** Admits one node only. */
  once?: boolean
}

export interface RevocationOptions {
  /** Go ahead although most nodes do not answer. Nodes that have joined those meanwhile are locked out. */
  force?: boolean | undefined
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
  /** Replaces the network secret, so that no earlier invite works. @throws NO_MAJORITY unless forced */
  revokeInvites(options?: RevocationOptions & Signalled): Promise<Revocation>
  /** Removes a node, given by name or id, for good, and replaces the secret. @throws as `revokeInvites` */
  expel(node: string, options?: RevocationOptions & Signalled): Promise<Expulsion>
}

export async function createInvite(
  nodes: Pick<Nodes, 'anyJson'>,
  { signal, lifetimeMs, once }: InviteLimits & Signalled = {}
): Promise<string> {
  // JSON turns `Infinity` into null, as the route expects, but also NaN.
  if (Number.isNaN(lifetimeMs) || lifetimeMs === -Infinity)
    throw new RangeError(`${lifetimeMs} is not a lifetime`)
  const hasLimits = lifetimeMs !== undefined || once
  const message = hasLimits
    ? nodes.anyJson(jsonPost('/v1/invites', { lifetimeMs, once }, signal))
    : nodes.anyJson({ path: '/v1/invite', signal })
  return toText(await message, 'invite')
}

const forced = (path: string, force: boolean | undefined): string => (force === true ? `${path}?force` : path)

export function admissionCalls(nodes: Pick<Nodes, 'json'>, first: NodeAt): AdmissionCalls {
  return {
    revokeInvites: async ({ force, signal } = {}) =>
      (await nodes.json(first, {
        method: 'DELETE',
        path: forced('/v1/invites', force),
        signal
      })) as Revocation,
    expel: async (node, { force, signal } = {}) =>
      (await nodes.json(first, jsonPost(forced('/v1/expulsions', force), { node }, signal))) as Expulsion
  }
}
