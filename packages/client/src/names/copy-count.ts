/** Requests for the copies of a name's trees, and for the token that shows that none was lost since. */
import type { CopyCount } from '@cairn/blocks/api'
import { CairnError, omitUndefined, toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { jsonPost, type Nodes } from '../nodes/nodes.ts'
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

/**
 * Has a node count the copies of a name's trees, and restore its claims.
 * @throws CairnError FORBIDDEN unless the token may update the name
 */
export async function checkTrees(
  nodes: Nodes,
  { owner, name, hiddenAs = name }: Pick<Ref, 'owner' | 'name' | 'hiddenAs'>,
  { roots, replicas, backup, base, signal }: CopyRequest
): Promise<CopyCount> {
  const query = base === undefined ? '' : `?base=${base}`
  const path = `/v1/refs/${owner}/${encodeURIComponent(toRefName(hiddenAs))}/copies${query}`
  const call = jsonPost(path, omitUndefined({ roots: roots.map(String), replicas, backup }), signal)
  return (await nodes.anyJson({ ...call, repeatable: true })) as CopyCount
}
