/**
 * Prometheus metrics, computed on each scrape from counters that the node maintains anyway. The only
 * free-text labels are buckets and names that are mirrored, are backups or need attention, and these sets are
 * bounded.
 */
import { X509Certificate } from 'node:crypto'
import { type ELDHistogram, monitorEventLoopDelay } from 'node:perf_hooks'
import { CairnError, hasOneOwner } from '@cairn/core'
import type { CairnNode, Counters, Mirror, NodeStatus, PeerInfo, RefRecordView, Verdict } from '@cairn/node'
import { type Durations, observe } from '../http/histogram.ts'
import type { TlsCertificate } from '../http/tls.ts'
import { requestDurationsOf, requestTotalsOf } from '../s3/request-records.ts'
import { backupMetrics, type ScheduleStatus, scheduleMetrics } from './backup-metrics.ts'
import { createBucketMetrics } from './bucket-metrics.ts'
import { counter, gauge, histogram, type Metric, type Sample, samplesOf, textOf } from './metrics-format.ts'

/** A listing is reused for this multiple of its duration, so that it takes at most 5% of the time. */
const REUSE_FACTOR = 20
/** Sampling interval of the event loop delay, ms. Well below the probe timeout. */
const LOOP_SAMPLE_MS = 20
const LOOP_QUANTILES = [0.5, 0.99, 1]
const VERDICTS: readonly Verdict[] = ['healthy', 'under-replicated', 'at-risk', 'lost']
const PATHS = ['lan', 'direct', 'punched', 'relayed'] as const
const STATES: readonly PeerInfo['state'][] = ['alive', 'suspect', 'dead', 'leaving', 'left']

export interface MetricsOptions {
  tls?: () => TlsCertificate
  /** The node's backup schedules. Undefined if they cannot be read. */
  schedules?: () => Promise<ScheduleStatus[] | undefined>
}

export interface Metrics {
  /** The whole text. @throws what `status` throws */
  text(): Promise<string>
  /** Records a finished request to the API. */
  observe(route: string, ms: number): void
  close(): void
}

/** Sampling starts with the first scrape. */
export function createMetrics(node: CairnNode, options: MetricsOptions = {}): Metrics {
  let loop: ELDHistogram | undefined
  const { tls, schedules = async () => [] } = options
  const [listNames, bucketMetrics] = [cachedNames(node), createBucketMetrics(node)]
  const durations: Durations = new Map()
  return {
    async text() {
      const [status, mirrors, garbage, refs, scheduled] = await Promise.all([
        node.status({ foretell: false }),
        node.mirrors.list(),
        node.gc(),
        listNames(),
        schedules()
      ])
      const metrics = [
        gauge('cairn_build_info', 'Always 1; the version is a label.', [[{ version: node.version }, 1]]),
        ...diskMetrics(status),
        gauge('cairn_store_garbage_bytes', 'Bytes of unclaimed blocks that await collection.', garbage.bytes),
        ...networkMetrics(status),
        ...nameMetrics(status),
        ...memberMetrics(node.peers()),
        ...flowMetrics(node),
        ...workMetrics(node.counters()),
        gauge(
          'cairn_refs_carried',
          'Names and recent pins whose records are in memory.',
          node.refs.carried()
        ),
        ...mirrorMetrics(mirrors),
        ...(refs === undefined ? [] : await bucketMetrics(refs)),
        ...backupMetrics(refs ?? [], Date.now()),
        ...scheduleMetrics(scheduled, refs ?? []),
        ...requestMetrics(node, durations),
        certificateMetric(tls?.()),
        ...processMetrics(loop)
      ]
      loop?.reset()
      loop ??= monitorLoopDelay()
      return metrics.map(textOf).join('')
    },
    observe: (route, ms) => observe(durations, route, ms),
    close: () => void loop?.disable()
  }
}

/** The names, without pins. A listing asks every node. The function returns undefined while it fails. */
function cachedNames(node: CairnNode): () => Promise<RefRecordView[] | undefined> {
  let cached: { refs: RefRecordView[]; untilMs: number } | undefined
  return async () => {
    const startedMs = performance.now()
    if (cached !== undefined && startedMs < cached.untilMs) return cached.refs
    try {
      const refs = await node.refs.list(hasOneOwner(node.network) ? undefined : node.id, { pins: false })
      cached = { refs, untilMs: startedMs + REUSE_FACTOR * (performance.now() - startedMs) }
      return refs
    } catch (error) {
      if (CairnError.is(error)) return undefined // the other metrics matter most when something is wrong
      throw error
    }
  }
}

function monitorLoopDelay(): ELDHistogram {
  const loop = monitorEventLoopDelay({ resolution: LOOP_SAMPLE_MS })
  loop.enable()
  return loop
}

function diskMetrics({ usage, disks, scrub, damage }: NodeStatus): Metric[] {
  const troubled = disks.filter(({ problem }) => problem !== undefined).length
  return [
    gauge('cairn_store_blocks', 'Blocks on this disk.', usage.blocks),
    gauge('cairn_store_block_bytes', 'Bytes of the blocks on this disk.', usage.bytes),
    gauge('cairn_store_disk_bytes', 'Disk space used by blocks, claims and the index.', usage.diskBytes),
    gauge('cairn_store_capacity_bytes', 'Disk space that this node may use.', usage.capacity),
    gauge('cairn_store_full', '1 while writes are refused for lack of space.', Number(usage.full)),
    gauge('cairn_store_read_only', '1 while the disk is read-only.', Number(usage.readOnly)),
    gauge('cairn_disk_problems', 'Disks that are missing, failed, read-only or out of space.', troubled),
    gauge('cairn_scrub_verified_bytes', 'Bytes verified by a scrub in the last seven days.', scrub.verified),
    gauge('cairn_scrub_bytes', 'Bytes to scrub every seven days.', scrub.total),
    counter('cairn_damaged_blocks_total', 'Corrupt replicas found on this disk.', damage.found),
    counter(
      'cairn_healed_blocks_total',
      'Corrupt replicas that were repaired or were surplus.',
      damage.healed
    )
  ]
}

/** Network-wide figures, which are the same on every node. */
function networkMetrics(status: NodeStatus): Metric[] {
  const { verdict, wanted, byCopies, bytesByCopies, repairing, etaSeconds, walkedMs } = status
  const by = (counts: readonly number[]): Sample[] => counts.map((count, copies) => [{ copies }, count])
  const risk = bytesByCopies.slice(0, wanted > 1 ? 2 : 1).reduce((sum, bytes) => sum + bytes, 0)
  return [
    gauge(
      'cairn_verdict',
      'Health verdict: 1 for the one that `cairn status` shows, 0 for the others.',
      VERDICTS.map((one) => [{ verdict: one }, Number(one === verdict)])
    ),
    gauge('cairn_copies_wanted', 'Replication factor of the network.', wanted),
    gauge(
      'cairn_network_blocks',
      'Blocks by number of online copies; the highest label means that many or more.',
      by(byCopies)
    ),
    gauge('cairn_network_bytes', 'Bytes by number of online copies.', by(bytesByCopies)),
    gauge('cairn_network_risk_bytes', 'Bytes that are lost or have a single copy left.', risk),
    gauge('cairn_network_short_blocks', 'Under-replicated blocks.', repairing.blocks),
    gauge('cairn_network_short_bytes', 'Bytes of under-replicated blocks.', repairing.bytes),
    gauge(
      'cairn_network_safe_in_seconds',
      'Estimated time until repair is complete; absent if unknown.',
      etaSeconds === undefined ? [] : etaSeconds
    ),
    gauge(
      'cairn_walk_end_time_seconds',
      'When the background walk of all names last ended; absent before the first.',
      walkedMs === undefined ? [] : Math.floor(walkedMs / 1_000)
    )
  ]
}

function nameMetrics({ nameProblems = [] }: NodeStatus): Metric[] {
  const count = (kind: string): number => nameProblems.filter(({ problem }) => problem === kind).length
  return [
    gauge('cairn_names_without_quorum', 'Names and buckets that have no quorum.', count('no-quorum')),
    gauge('cairn_names_forked', 'Names and buckets with an unresolved fork.', count('fork')),
    gauge(
      'cairn_name_problem',
      '1 for each name or bucket without a quorum or with a fork; the command label is the remedy.',
      nameProblems.map(({ owner, name, title, problem, command }) => [
        { owner, name, title, problem, command },
        1
      ])
    )
  ]
}

function memberMetrics(peers: readonly PeerInfo[]): Metric[] {
  const count = (is: (peer: PeerInfo) => boolean): number => peers.filter(is).length
  const byPeer = (measure: (peer: PeerInfo) => number | undefined): Sample[] =>
    peers.flatMap((peer): Sample[] => {
      const value = peer.connected && !peer.self ? measure(peer) : undefined
      return value === undefined ? [] : [[{ peer: peer.id, name: peer.name ?? '' }, value]]
    })
  return [
    gauge(
      'cairn_members',
      'Nodes by state, including this one.',
      STATES.map((state) => [{ state }, count((peer) => peer.state === state)])
    ),
    gauge(
      'cairn_members_connected',
      'Nodes that this node is connected to.',
      count(({ connected, self }) => connected && !self)
    ),
    gauge(
      'cairn_paths',
      'Connected nodes by the path to them.',
      PATHS.map((path) => [{ path }, count((peer) => peer.path === path)])
    ),
    gauge(
      'cairn_members_faulty',
      'Nodes that failed a storage audit.',
      count(({ audit }) => audit?.fault !== undefined)
    ),
    gauge(
      'cairn_peer_round_trip_seconds',
      'The last round trip to each connected node.',
      byPeer(({ rttMs }) => rttMs && rttMs / 1_000)
    ),
    gauge(
      'cairn_peer_send_bytes_per_second',
      'The rate of the latest transfers to each connected node.',
      byPeer(({ bytesPerSecond }) => bytesPerSecond)
    )
  ]
}

function flowMetrics(node: CairnNode): Metric[] {
  const flow = node.flow()
  const { puttingBytes, receivingBytes, readingBytes, asked, repaired } = flow
  const held: Sample[] = [
    [{ way: 'putting' }, puttingBytes],
    [{ way: 'receiving' }, receivingBytes],
    [{ way: 'reading' }, readingBytes]
  ]
  const sent: Sample[] = [
    [{ way: 'pushed' }, flow.pushedBytes],
    [{ way: 'served' }, flow.servedBytes]
  ]
  const received: Sample[] = [
    [{ way: 'pushed' }, flow.receivedBytes],
    [{ way: 'fetched' }, flow.fetchedBytes]
  ]
  const reads: Sample[] = [
    [{ why: 'first' }, asked.first],
    [{ why: 'hedged' }, asked.hedged],
    [{ why: 'again' }, asked.again]
  ]
  return [
    gauge('cairn_transfers', 'Block transfers in progress that this node started.', flow.transfers),
    gauge('cairn_flow_bytes', 'Bytes of in-flight blocks in memory.', held),
    counter('cairn_sent_bytes_total', 'Bytes of blocks and claims sent to other nodes.', sent),
    counter('cairn_received_bytes_total', 'Bytes of blocks received from other nodes.', received),
    counter('cairn_read_questions_total', 'Block requests sent to other nodes for reads, by reason.', reads),
    counter('cairn_repaired_blocks_total', 'Blocks fetched by repair.', repaired.blocks),
    counter('cairn_repaired_bytes_total', 'Bytes fetched by repair.', repaired.bytes)
  ]
}

function workMetrics(counters: Counters): Metric[] {
  const by = (label: string, values: Record<string, number>): Sample[] =>
    Object.entries(values).map(([name, value]) => [{ [label]: name }, value])
  const rows = by('operation', { read: counters.indexRowsRead, write: counters.indexRowsWritten })
  const messages = by('kind', { work: counters.messagesSent, periodic: counters.periodicMessagesSent })
  const signatures = by('operation', { sign: counters.signaturesMade, verify: counters.signaturesVerified })
  const punches = by('outcome', {
    succeeded: counters.punchesSucceeded,
    failed: counters.punchesFailed,
    impossible: counters.punchesImpossible
  })
  return [
    counter('cairn_hole_punches_total', 'Attempts to replace a relayed path by a punched one.', punches),
    counter('cairn_gc_marks_total', 'Walks of all retained trees before a deletion.', counters.marks),
    counter('cairn_gc_rescued_blocks_total', 'Retained blocks that had no claim.', counters.blocksRescued),
    counter('cairn_blocks_read_total', 'Blocks read from disk, except by the scrub.', counters.blocksRead),
    counter('cairn_index_rows_total', 'Index rows read and written.', rows),
    counter('cairn_appended_bytes_total', 'Bytes appended to segments and logs.', counters.bytesAppended),
    counter('cairn_syncs_total', 'Syncs of segments and logs.', counters.syncs),
    counter('cairn_messages_total', 'Messages sent to other nodes; idle nodes send periodic ones.', messages),
    counter('cairn_peer_requests_total', 'Messages that begin a round trip.', counters.requestsSent),
    counter('cairn_message_bytes_total', 'Bytes of the messages of kind work.', counters.messageBytesSent),
    counter('cairn_signatures_total', 'Signatures made and verified.', signatures)
  ]
}

function mirrorMetrics(mirrors: readonly Mirror[]): Metric[] {
  const by = samplesOf(mirrors, ({ owner, name }) => ({ owner, name }))
  return [
    gauge('cairn_mirrors', 'Names that this node mirrors.', mirrors.length),
    gauge(
      'cairn_mirror_lag_seconds',
      'Age of the oldest update that is not mirrored yet; 0 if up to date.',
      by(({ lag }) => lag.ms / 1_000)
    ),
    gauge(
      'cairn_mirror_updates_behind',
      'Updates since the last complete state; absent before the first.',
      by(({ lag }) => lag.updates)
    ),
    gauge(
      'cairn_mirror_heard_seconds',
      'Time since a quorum last confirmed the name; absent before the first time.',
      by(({ lag }) => lag.heardMs && lag.heardMs / 1_000)
    )
  ]
}

function requestMetrics(node: CairnNode, api: Durations): Metric[] {
  const by = samplesOf(requestTotalsOf(node), ({ operation, status }) => ({ operation, status }))
  const [requests, seconds] = [by((totals) => totals.requests), by((totals) => totals.seconds)]
  return [
    counter('cairn_s3_requests_total', 'Finished S3 requests; status 499 is a disconnect.', requests),
    counter('cairn_s3_request_seconds_total', 'Total duration of the finished S3 requests.', seconds),
    histogram(
      'cairn_s3_request_duration_seconds',
      'Duration of S3 requests, with the transfer of their bodies.',
      'operation',
      requestDurationsOf(node)
    ),
    histogram('cairn_api_request_duration_seconds', 'Duration of requests to the HTTP API.', 'route', api)
  ]
}

function certificateMetric(certificate: TlsCertificate | undefined): Metric {
  return gauge(
    'cairn_tls_certificate_expiry_time_seconds',
    'Expiry of the TLS certificate since the Unix epoch; absent without TLS.',
    certificate ? Date.parse(new X509Certificate(certificate.cert).validTo) / 1_000 : []
  )
}

/** Process metrics, under their conventional Prometheus names. */
function processMetrics(loop: ELDHistogram | undefined): Metric[] {
  const { user, system } = process.cpuUsage()
  const lateS = (quantile: number): number => {
    const ms = (loop as ELDHistogram).percentile(quantile * 100) / 1e6
    return Math.max(0, ms - LOOP_SAMPLE_MS) / 1_000
  }
  const late: Sample[] = loop?.count ? LOOP_QUANTILES.map((quantile) => [{ quantile }, lateS(quantile)]) : []
  return [
    {
      ...gauge('cairn_event_loop_delay_seconds', 'Event loop delay since the last scrape.', late),
      type: 'summary'
    },
    counter('process_cpu_seconds_total', 'CPU time of the process.', (user + system) / 1e6),
    gauge('process_resident_memory_bytes', 'Resident memory of the process.', process.memoryUsage.rss()),
    gauge(
      'process_start_time_seconds',
      'Start time of the process since the Unix epoch.',
      performance.timeOrigin / 1_000
    )
  ]
}
