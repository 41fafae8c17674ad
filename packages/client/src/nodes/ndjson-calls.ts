/** Long-running calls that stream NDJSON: events, leave, scrub, fsck, prove and import. */
import type { ImportFinding, ImportProgress, ImportRequest } from '@cairn/blocks'
import { CairnError, toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { askAny, byRank } from './failover.ts'
import { toEvent, toFsckReport, toProof } from './json.ts'
import { type Call, jsonPost, type NodeAt, type Nodes } from './nodes.ts'
import { errorIn, readLines, resultIn } from './responses.ts'
import type {
  FsckProgress,
  FsckReport,
  LeaveProgress,
  NetworkScrub,
  NodeEvent,
  ProofProgress,
  ProofResult,
  ScrubProgress,
  ScrubResult,
  Signalled
} from './types.ts'

export interface EventOptions {
  types?: readonly NodeEvent['type'][]
  signal?: AbortSignal | undefined
}

/**
 * Streams events from the first node that answers, failing over when its stream ends. Events during a
 * failover are lost. @throws CairnError once no node is reachable; signal.reason
 */
export async function* eventsOf(
  nodes: Nodes,
  { types, signal }: EventOptions
): AsyncGenerator<NodeEvent, void> {
  const path = types === undefined ? '/v1/events' : `/v1/events?types=${types.join(',')}`
  for (;;) {
    const open = await askAny(nodes, (node) => openLines(nodes, node, { path, method: 'GET', signal }))
    try {
      for await (const line of open.lines) {
        const event = toEvent(line)
        if (event !== undefined) yield event
      }
    } catch (error) {
      signal?.throwIfAborted()
      if (!CairnError.is(error, 'UNREACHABLE')) throw error
    }
    nodes.avoid(open.node)
  }
}

/** Decommissions the node. @throws the node's error */
export async function leave(
  nodes: Nodes,
  node: NodeAt,
  options: { onProgress?: (left: LeaveProgress) => void; force?: boolean } & Signalled
): Promise<void> {
  const { onProgress, force = false, signal } = options
  const path = force ? '/v1/leave?force' : '/v1/leave'
  const { lines } = await openLines(nodes, node, { path, method: 'POST', signal })
  for await (const line of lines) {
    const { left, blocks, bytes } = line as { left?: boolean } & LeaveProgress
    const error = errorIn(line)
    if (error !== undefined) throw error
    if (left === true) return
    onProgress?.({ blocks, bytes })
  }
  throw new CairnError('UNREACHABLE', `${node.url} stopped before it had finished leaving`, {
    hint: 'the other nodes repair its replicas; `cairn status` shows the progress'
  })
}

/** Scrubs the node's disk. @throws the node's error */
export async function scrub(
  nodes: Nodes,
  node: NodeAt,
  options: { onProgress?: (progress: ScrubProgress) => void } & Signalled
): Promise<ScrubResult> {
  return (await streamedCall(nodes, node, { path: '/v1/scrub', ...options })) as ScrubResult
}

/** Scrubs the disks of all nodes. @throws the node's error */
export async function scrubNetwork(
  nodes: Nodes,
  node: NodeAt,
  options: { onProgress?: (progress: ScrubProgress) => void } & Signalled
): Promise<NetworkScrub> {
  return (await streamedCall(nodes, node, { path: '/v1/scrub?network', ...options })) as NetworkScrub
}

/** Checks the claims of all nodes. @throws the node's error */
export async function fsck(
  nodes: Nodes,
  node: NodeAt,
  { repair, ...options }: { repair?: boolean; onProgress?: (progress: FsckProgress) => void } & Signalled
): Promise<FsckReport> {
  return toFsckReport(
    await streamedCall(nodes, node, { path: `/v1/fsck${repair ? '?repair=true' : ''}`, ...options })
  )
}

/** Has a reachable node challenge all holders. @throws the node's error */
export async function proveDag(
  nodes: Nodes,
  root: CID,
  options: { onProgress?: (progress: ProofProgress) => void } & Signalled
): Promise<ProofResult> {
  let failure: unknown
  for (const node of byRank(nodes)) {
    try {
      return toProof(await streamedCall(nodes, node, { path: `/v1/prove/${root}`, ...options }))
    } catch (error) {
      if (!CairnError.is(error, 'UNREACHABLE')) throw error
      nodes.avoid(node)
      failure ??= error
    }
  }
  throw failure
}

export interface ImportOptions extends ImportRequest, Signalled {
  onProgress?: (progress: ImportProgress) => void
  onFinding?: (finding: ImportFinding) => void
}

/** Has the node copy a bucket from another S3 server. @throws the node's error */
export async function importBucket(
  nodes: Nodes,
  node: NodeAt,
  { name, onProgress, onFinding, signal, ...request }: ImportOptions & { name: string }
): Promise<ImportProgress> {
  const path = `/v1/buckets/${encodeURIComponent(toRefName(name))}/import`
  const onLine = (line: ImportFinding | ImportProgress) =>
    'kind' in line ? onFinding?.(line) : onProgress?.(line)
  const call = { ...jsonPost(path, request, signal), onProgress: onLine }
  return (await streamedCall(nodes, node, call)) as ImportProgress
}

/** The node streams progress lines and then the result. */
async function streamedCall<P>(
  nodes: Nodes,
  node: NodeAt,
  { onProgress, ...call }: Omit<Call, 'onProgress'> & { onProgress?: (progress: P) => void }
): Promise<unknown> {
  const { lines } = await openLines(nodes, node, { ...call, method: 'POST' })
  return resultIn<P>(lines, node.url, (progress) => {
    if (progress !== undefined) onProgress?.(progress)
  })
}

async function openLines(
  nodes: Nodes,
  node: NodeAt,
  request: Call
): Promise<{ node: NodeAt; lines: AsyncGenerator<unknown> }> {
  const idleAbort = new AbortController()
  const signal =
    request.signal === undefined ? idleAbort.signal : AbortSignal.any([request.signal, idleAbort.signal])
  const response = await nodes.call(node, { ...request, signal })
  return { node, lines: readLines(response, { url: node.url, idleAbort, caller: request.signal }) }
}
