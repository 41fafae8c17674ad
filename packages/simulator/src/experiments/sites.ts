/** Nodes at different sites, each behind a line of its own, and clients that upload and download there. */
import type { BlockKey, SettledBlock } from '@cairn/core'
import { freshKeys, type PutOptions, put, read, simulateCluster } from '../cluster/cluster.ts'
import { type Cluster, type ClusterOptions, diskOf, joinOthers, later, type Read } from '../cluster/state.ts'
import { setLine } from '../engine/network.ts'
import { runTo, runUntil } from '../engine/simulation.ts'

export const CHUNK_BYTES = 2 ** 20
/** As in the real client: blocks per batch, batches in flight, and blocks read ahead. */
const BATCH_BYTES = 6 * CHUNK_BYTES
const BATCHES_MAX = 3
const READ_AHEAD = 16
const GATHER_MS = 40_000
const RUN_MS_MAX = 3_600_000

export interface SitesOptions extends Pick<ClusterOptions, 'router'> {
  /** The rates of each site's line, up and down, Mbit/s. */
  lines: readonly (readonly [number, number])[]
  seed?: number
  roundTripMs?: number
  loss?: number
  queueMs?: number
}

export const bytesPerMsOf = (mbit: number): number => 125 * mbit

export function simulateSites(options: SitesOptions): Cluster {
  const { lines, seed = 1, roundTripMs = 100, loss = 0, queueMs = 2_000 } = options
  const link = { delayMsMin: roundTripMs / 2, delayMsMax: roundTripMs / 2, loss, duplication: 0 }
  const cluster = simulateCluster({ seed, nodes: lines.length, link, router: options.router })
  for (const [node, [up, down]] of lines.entries()) {
    setLine(cluster.network, node, { up: bytesPerMsOf(up), down: bytesPerMsOf(down), queueMs })
    joinOthers(cluster, node)
  }
  runTo(cluster, GATHER_MS)
  return cluster
}

export interface SiteUpload {
  keys: BlockKey[]
  settled: SettledBlock[]
}

/** Starts to upload new blocks through a node, in batches. */
export function startUpload(
  cluster: Cluster,
  node: number,
  blocks: number,
  options: PutOptions = {}
): SiteUpload {
  const upload: SiteUpload = { keys: freshKeys(cluster, blocks), settled: [] }
  const waiting = [...upload.keys]
  const sendBatch = (): void => {
    const keys = waiting.splice(0, BATCH_BYTES / (options.size ?? CHUNK_BYTES))
    if (keys.length > 0) put(cluster, node, keys, { ...options, onSettled })
  }
  const onSettled = (settled: readonly SettledBlock[]): void => {
    upload.settled.push(...settled)
    later(cluster, node, 1, sendBatch)
  }
  for (let i = 0; i < BATCHES_MAX; i++) sendBatch()
  return upload
}

/** Runs until the uploads have ended. Returns that time, and the number of blocks that failed. */
export function finishUploads(cluster: Cluster, uploads: readonly SiteUpload[]) {
  const isOver = () => uploads.every(({ keys, settled }) => settled.length === keys.length)
  const tookMs = runUntil(cluster, RUN_MS_MAX, isOver, 10)
  if (tookMs === undefined) throw new Error('an upload never ends')
  const blocks = uploads.flatMap(({ settled }) => settled)
  return { tookMs, failed: blocks.filter(({ receipts, needed }) => receipts.length < needed).length }
}

/** Reads, in order and through a node, those of the blocks that it does not hold. */
export function download(cluster: Cluster, node: number, keys: readonly BlockKey[]) {
  const remote = keys.filter((key) => !diskOf(cluster, node).blocks.has(key))
  const reads: Read[] = []
  let done = 0
  const isOver = (): boolean => {
    while (reads[done]?.found !== undefined) done++
    for (const key of remote.slice(reads.length, done + READ_AHEAD)) reads.push(read(cluster, node, key))
    return done === remote.length
  }
  const tookMs = runUntil(cluster, RUN_MS_MAX, isOver, 10)
  if (tookMs === undefined) throw new Error('a download never ends')
  return { tookMs, blocks: remote.length, failed: reads.filter(({ found }) => !found).length }
}
