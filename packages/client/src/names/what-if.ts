/**
 * Impact of losing some nodes, from all nodes' reports: totals for the network, and the state of every block
 * that each pin and ref retains, including earlier roots and digests.
 */
import type { CID } from 'multiformats/cid'
import { toDagStatus, toNodeStatus } from '../nodes/json.ts'
import type { Nodes } from '../nodes/nodes.ts'
import type { Affected, DagStatus, Pin, Safety, WhatIf } from '../nodes/types.ts'
import { leastCopies } from './least-copies.ts'
import type { Refs } from './refs.ts'
import { treesOfRef } from './retained-blocks.ts'

export interface WhatIfOptions {
  /** Reports how many pins and refs have been checked. */
  onProgress?: (progress: { done: number; total: number }) => void
  signal?: AbortSignal | undefined
}

interface Root {
  root: CID
  names: string[]
  replicas: number
  /** Whether it is retained only as an earlier root, which may be incomplete. */
  past: boolean
}

/** The safety of all data if the nodes in `lose` were lost. */
export async function safetyWithout(
  nodes: Nodes,
  lose: readonly string[],
  signal?: AbortSignal | undefined
): Promise<Safety> {
  const { verdict, reason, wanted, blocks, bytes, byCopies, bytesByCopies, repairing, nameProblems } =
    toNodeStatus(await nodes.anyJson({ path: `/v1/status?${queryOf(lose)}`, signal }))
  return { verdict, reason, wanted, blocks, bytes, byCopies, bytesByCopies, repairing, nameProblems }
}

export async function whatIf(
  { nodes, refs, pins }: { nodes: Nodes; refs: Refs; pins: AsyncIterable<Pin> },
  lose: readonly string[],
  { onProgress, signal }: WhatIfOptions
): Promise<WhatIf> {
  const network = await safetyWithout(nodes, lose, signal) // first, because it rejects unknown nodes
  const roots = await rootsOf(refs, pins, signal)
  const affected: Affected[] = []
  let done = 0
  for (const { root, names, replicas, past } of roots) {
    onProgress?.({ done: done++, total: roots.length })
    const statusWithout = async (lostNodes: readonly string[]): Promise<DagStatus> => {
      const path = `/v1/status/${root}?replicas=${replicas}&${queryOf(lostNodes)}`
      return toDagStatus(await nodes.anyJson({ path, signal }))
    }
    const status = await statusWithout(lose)
    if (status.verdict === 'healthy') continue
    // Already collected before `keep` was raised, so losing these nodes is not the cause.
    if (past && status.verdict === 'lost' && (await statusWithout([])).verdict === 'lost') continue
    affected.push({ ...status, names })
  }
  affected.sort((a, b) => leastCopies(a) - leastCopies(b))
  return { network, affected, roots: roots.length }
}

function queryOf(lose: readonly string[]): string {
  return new URLSearchParams(lose.map((one) => ['without', one])).toString()
}

/** Each retained root once, with the highest N among the pins and refs that retain it. */
async function rootsOf(refs: Refs, pins: AsyncIterable<Pin>, signal?: AbortSignal): Promise<Root[]> {
  const roots = new Map<string, Root>()
  const register = (root: CID, name: string, replicas: number, past = false): void => {
    const known = roots.get(root.toString()) ?? { root, names: [], replicas: 0, past }
    known.past &&= past
    if (!known.names.includes(name)) known.names.push(name)
    known.replicas = Math.max(known.replicas, replicas)
    roots.set(root.toString(), known)
  }
  for await (const { root, name = '-', replicas, digests } of pins) {
    register(root, `pin ${name}`, replicas)
    if (digests !== undefined) register(digests, `digests of pin ${name}`, replicas)
  }
  for (const ref of await refs.list({ trusted: true, ...(signal ? { signal } : {}) })) {
    for (const { root, reach, content } of treesOfRef(ref)) {
      const past = reach === 'earlier'
      const part = content === 'digests' ? 'digests of ' : past ? 'earlier root of ' : ''
      register(root, `${part}ref ${ref.name}`, ref.replicas, past)
    }
  }
  return [...roots.values()]
}
