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

/** Roots that are in memory at a time, and likewise the affected ones that a result lists. */
const ROOTS_MAX = 10_000

export interface WhatIfOptions {
  /** Reports how many pins and refs have been checked. The total grows while the pins are listed. */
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
  const affected: Affected[] = []
  let done = 0
  let omitted = 0
  for await (const roots of rootsOf(refs, pins, signal)) {
    const total = done + roots.length
    for (const { root, names, replicas, past } of roots) {
      onProgress?.({ done, total })
      done++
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
    omitted += affected.sort((a, b) => leastCopies(a) - leastCopies(b)).splice(ROOTS_MAX).length
  }
  return { network, affected, roots: done, ...(omitted > 0 && { omitted }) }
}

function queryOf(lose: readonly string[]): string {
  return new URLSearchParams(lose.map((one) => ['without', one])).toString()
}

/** The retained roots in batches. A batch has each once, with the highest N of its pins and refs there. */
async function* rootsOf(refs: Refs, pins: AsyncIterable<Pin>, signal?: AbortSignal): AsyncGenerator<Root[]> {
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
    if (roots.size < ROOTS_MAX) continue
    yield [...roots.values()]
    roots.clear()
  }
  for (const ref of await refs.list({ trusted: true, ...(signal ? { signal } : {}) })) {
    for (const { root, reach, content } of treesOfRef(ref)) {
      const past = reach === 'earlier'
      const part = content === 'digests' ? 'digests of ' : past ? 'earlier root of ' : ''
      register(root, `${part}ref ${ref.name}`, ref.replicas, past)
    }
  }
  yield [...roots.values()]
}
