/** The checks of `cairn doctor` on the machine and the network. */
import type { DiskStatus, Outlook } from '@cairn/blocks'
import type { NodeStatus, PeerInfo } from '@cairn/client'
import { quotaText, seatText } from '@cairn/core'
import { count, duration, plural, size } from '../output/format.ts'

/** Clock offset that counts as a fault, ms: far above the error of NTP, so it shows that NTP is off. */
const SKEW_MS = 30_000
/** The lowest sufficient limit on open files. The HTTP API alone accepts 2,000 connections. */
const OPEN_FILES_MIN = 4_096
/** Share of the open-file limit, a disk's capacity or the quota from which it counts as nearly used up. */
const NEARLY_FULL = 0.9

export interface Check {
  check: 'dns' | 'clock' | 'open-files' | 'disk' | 'nodes' | 'paths' | 'data' | 'seat' | 'quota' | 'sleep'
  ok: boolean
  /** The finding and, for a fault, its fix. */
  message: string
}

export function machineChecks(outlook: Outlook, disks: readonly DiskStatus[]): Check[] {
  const { unresolved = [], openFiles } = outlook
  return [
    ...unresolved.map(dnsCheck),
    ...clockChecks(outlook),
    ...(openFiles === undefined ? [] : [openFilesCheck(openFiles)]),
    ...disks.map(diskCheck),
    ...(outlook.lacksMaxOffline ? [OFTEN_OFF] : [])
  ]
}

const OFTEN_OFF: Check = {
  check: 'sleep',
  ok: false,
  message:
    'this node is off most nights, and the others replace its copies each time. ' +
    'To let it sleep, restart it: cairn start --max-offline 3d'
}

/** For a private network. In a public one, nodes come and go, and the operator cannot start them. */
export function networkChecks(
  peers: readonly Pick<PeerInfo, 'id' | 'name' | 'state' | 'relays' | 'asleep'>[],
  { verdict, reason, connection }: Pick<NodeStatus, 'verdict' | 'reason' | 'connection'>
): Check[] {
  const nodes = peers.filter(({ state }) => state !== 'left')
  const offline = nodes.flatMap(({ id, name = id, state, relays, asleep }): Check[] => {
    if (state !== 'dead') return []
    if (asleep) return [{ check: 'nodes', ok: true, message: `node ${name} is asleep` }]
    const target = nodes.some((one) => one.id !== id && one.name === name && one.state === 'dead') ? id : name
    const message =
      relays !== undefined && connection.type === 'outbound'
        ? `node ${name} is behind a router, and cannot be reached without a relay`
        : `node ${name} is offline: start it, or if it is lost for good, run cairn forget ${target}`
    return [{ check: 'nodes', ok: false, message }]
  })
  const online: Check = {
    check: 'nodes',
    ok: true,
    message: `${nodes.length} of ${plural(nodes.length, 'node')} online`
  }
  const data: Check = {
    check: 'data',
    ok: verdict === 'healthy',
    message: `status ${verdict.toUpperCase()}: ${reason}`
  }
  return [...(offline.length > 0 ? offline : [online]), data]
}

export function publicChecks({ seat, quota }: Pick<NodeStatus, 'seat' | 'quota'>): Check[] {
  if (seat === undefined || quota === undefined) return []
  const hasSpace = (quota.usedBytes ?? 0) < NEARLY_FULL * quota.bytes
  const fix = hasSpace ? '' : '. Remove data, or offer more space (--capacity)'
  const isStuck = seat.state === 'unconfirmed' || seat.state === 'range-full'
  return [
    { check: 'seat', ok: !isStuck, message: seatText(seat, duration) },
    { check: 'quota', ok: hasSpace, message: `quota: ${quotaText(quota)}${fix}` }
  ]
}

function dnsCheck(name: string): Check {
  const message = `the advertised name ${name} does not resolve on this node: correct DNS or --advertise`
  return { check: 'dns', ok: false, message }
}

function clockChecks({ clocks = [], isPublic }: Outlook): Check[] {
  const found = (ok: boolean, message: string): Check => ({ check: 'clock', ok, message })
  // A slow answer is no evidence of skew.
  const skewed = clocks.filter(({ aheadMs, errorMs }) => Math.abs(aheadMs) - errorMs >= SKEW_MS)
  const fix = 'turn on time synchronisation (NTP)'
  for (const sign of [1, -1]) {
    const offsets = skewed.map(({ aheadMs }) => sign * aheadMs).filter((ms) => ms > 0)
    if (offsets.length < 2 || 2 * offsets.length <= clocks.length) continue
    const by = offsetText(-sign * Math.min(...offsets))
    return [found(false, `this node's clock is ${by} those of ${plural(offsets.length, 'node')}: ${fix}`)]
  }
  // In a public network, the operator cannot correct other nodes.
  if (skewed.length > 0 && !isPublic) {
    return skewed.map(({ name, aheadMs }) =>
      found(false, `the clock of ${name} is ${offsetText(aheadMs)} this node's: ${fix} on both`)
    )
  }
  const agreeing = clocks.filter((clock) => !skewed.includes(clock))
  if (agreeing.length === 0) return []
  const maxSkewMs = Math.max(...agreeing.map(({ aheadMs, errorMs }) => Math.abs(aheadMs) + errorMs))
  return [found(true, `the clock is within ${duration(maxSkewMs)} of ${plural(agreeing.length, 'node')}`)]
}

const offsetText = (aheadMs: number) =>
  `${duration(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'}`

function openFilesCheck({ limit, used }: NonNullable<Outlook['openFiles']>): Check {
  const ok = limit >= OPEN_FILES_MIN && used < NEARLY_FULL * limit
  const wanted = Math.max(65_536, 2 * limit)
  const fix = `: raise the limit (ulimit -n ${wanted}, or LimitNOFILE in systemd) and restart the node`
  const message = `${count(used)} files are open, and the limit is ${count(limit)}${ok ? '' : fix}`
  return { check: 'open-files', ok, message }
}

function diskCheck({ path, state, problem, diskBytes, capacity }: DiskStatus): Check {
  const found = (ok: boolean, message: string): Check => ({ check: 'disk', ok, message })
  if (problem !== undefined) return found(false, problem)
  if (state === 'draining' || state === 'drained') return found(true, `disk ${path} is ${state}`)
  if (state !== 'ok') return found(false, `disk ${path} is ${state}: see cairn status`)
  if (capacity === 0) return found(true, `disk ${path} offers no space (--capacity 0)`)
  const usage = `disk ${path} uses ${size(diskBytes)} of ${size(capacity)}`
  if (diskBytes < NEARLY_FULL * capacity) return found(true, usage)
  return found(false, `${usage}: add a disk or a node, or raise the capacity`)
}
