/** Requests for the copies of a name's trees, and for the token that shows that none was lost since. */
import type { CopyCount } from '@cairn/blocks/api'
import { CairnError, omitUndefined, toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { toDagStatus } from '../nodes/json.ts'
import { jsonPost, type Nodes } from '../nodes/nodes.ts'
import { leastCopies } from './least-copies.ts'
import type { Ref } from './ref-types.ts'

export interface CopyRequest {
  roots: readonly CID[]
  replicas: number
  /** Claims the states of the backup with this name again. */
  backup?: boolean | undefined
  /** A root whose blocks are known to have their copies. */
  base?: string | undefined
  signal: AbortSignal | undefined
}

/** A node older than 0.5.0 lacks the route, or the token may not use it. */
function ifUnavailable(error: unknown): undefined {
  if (!CairnError.is(error, 'NOT_FOUND') && !CairnError.is(error, 'FORBIDDEN')) throw error
  return undefined
}

/** Undefined if no node answers with one. That costs only a count, so it is no reason to fail a put. */
export async function readLossToken(
  nodes: Nodes,
  signal: AbortSignal | undefined
): Promise<string | undefined> {
  try {
    return ((await nodes.anyJson({ path: '/v1/loss-token', signal })) as { token?: string }).token
  } catch (error) {
    signal?.throwIfAborted()
    if (!CairnError.is(error)) throw error
    return undefined
  }
}

/** Has a node count the copies of a name's trees, and restore its claims. Undefined if it cannot. */
export function checkTrees(
  nodes: Nodes,
  { owner, name, hiddenAs = name }: Pick<Ref, 'owner' | 'name' | 'hiddenAs'>,
  { roots, replicas, backup, base, signal }: CopyRequest
): Promise<CopyCount | undefined> {
  const query = base === undefined ? '' : `?base=${base}`
  const path = `/v1/refs/${owner}/${encodeURIComponent(toRefName(hiddenAs))}/copies${query}`
  const call = jsonPost(path, omitUndefined({ roots: roots.map(String), replicas, backup }), signal)
  return (nodes.anyJson({ ...call, repeatable: true }) as Promise<CopyCount>).catch(ifUnavailable)
}

/** The count alone, from the status of each tree, which every release reports. */
export async function countByStatus(
  nodes: Nodes,
  { roots, replicas, signal }: CopyRequest
): Promise<CopyCount | undefined> {
  const count: CopyCount = { replicas, isMissing: false }
  for (const root of roots) {
    const reply = await nodes
      .anyJson({ path: `/v1/status/${root}?replicas=${replicas}`, signal })
      .catch(ifUnavailable)
    if (reply === undefined) return undefined
    const fewest = leastCopies(toDagStatus(reply))
    count.replicas = Math.min(count.replicas, fewest)
    count.isMissing ||= fewest === 0
  }
  return count
}
