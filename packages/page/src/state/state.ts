/** Shared state of the web UI, as signals. */
import type { Client, NodeInfo, NodeStatus, PeerInfo } from '@cairn/client'
import { computed, signal } from '@preact/signals'
import { type Activity, memberLines, noLossLine, transitionOf, withLine } from '../text/activity.ts'
import type { MapNode } from '../text/network-map.ts'
import { printable } from '../text/printable.ts'
import { type Point, withPoint } from '../text/repair-history.ts'
import type { View } from '../text/route.ts'

/** Permissions of the token: `all`, `read`, `put`, `name:NAME`. Empty without a token. */
export interface Rights {
  may: readonly string[]
  id?: string
  /** The token is a browser's sign-in. */
  signIn?: boolean
  /** Another node issued the token, so it has no access to this node's machine or encryption key. */
  issuedElsewhere?: true
}

export interface PollError {
  sinceMs: number
  text: string
  code: string | undefined
  needsToken: boolean
}

export type Peer = PeerInfo & MapNode

export const route = signal<View>('Front')
export const client = signal<Client | undefined>(undefined)
export const token = signal<string | undefined>(undefined)
/** From `cairn open` or the recovery phrase. It is never stored in the clear. */
export const encryptionKey = signal<Uint8Array | undefined>(undefined)
/** Rises with each lock and sign-out, in any tab. Whatever shows or holds plaintext is then discarded. */
export const lockCount = signal(0)
export const rights = signal<Rights>({ may: [] })
export const node = signal<NodeInfo | undefined>(undefined)
export const status = signal<NodeStatus | undefined>(undefined)
export const peers = signal<readonly Peer[]>([])
export const activity = signal<readonly Activity[]>([])
export const repairHistory = signal<readonly Point[]>([])
/** Why the polls fail, and since when. */
export const connectionError = signal<PollError | undefined>(undefined)

export const signInError = signal('')

export const isOwner = computed(() => rights.value.may.includes('all'))
export const mayPut = computed(() => isOwner.value || rights.value.may.includes('put'))

/** Delay before under-replication is logged, ms. New writes look under-replicated until anti-entropy runs. */
const LOG_DELAY_MS = 3_000

/** Start of the current under-replication, on the monotonic clock. */
let shortage: { sinceMs: number } | undefined
let logged: NodeStatus | undefined
/** When a node died, on the monotonic clock. Cleared once the log shows that nothing is missing. */
let diedMs: number | undefined

export function logActivity(line: Activity | undefined): void {
  activity.value = withLine(activity.value, line && { ...line, text: printable(line.text) })
}

export function updatePeers(members: readonly PeerInfo[], atMs: number): void {
  const known = new Map(peers.value.map(({ id, state }) => [id, state]))
  if (members.some(({ id, state }) => state === 'dead' && isOnline(known.get(id)))) diedMs = performance.now()
  if (known.size > 0) for (const line of memberLines(peers.value, members, atMs)) logActivity(line)
  peers.value = members.map((one) => ({
    ...one,
    goneAtMs: one.goneMs === undefined ? undefined : atMs - one.goneMs
  }))
}

/** Applies the result of a status poll. `atMs` is the wall-clock time for the activity log. */
export function updateStatus(next: NodeStatus, atMs: number): void {
  const nowMs = performance.now()
  status.value = next
  const isSafe = next.verdict === 'healthy'
  if (!isSafe) shortage ??= { sinceMs: nowMs }
  // A silent node with no known shortage is logged by its name instead.
  const isUncertain = next.verdict === 'under-replicated' && next.repairing.blocks === 0
  const tookMs = shortage && nowMs - shortage.sinceMs
  const isPersistent = peers.value.some(isUnreachable) || (tookMs ?? 0) >= LOG_DELAY_MS
  if (isSafe || (isPersistent && !isUncertain)) {
    repairHistory.value = withPoint(repairHistory.value, {
      atMs: nowMs,
      ...(isSafe ? { blocks: 0, bytes: 0 } : next.repairing)
    })
    const transition = logged && transitionOf(logged, next, { atMs, tookMs })
    logActivity(transition)
    logged = next
    // A loss that was repaired between two polls is also logged, once the repair is confirmed.
    const isRepaired =
      isSafe && diedMs !== undefined && (transition !== undefined || nowMs - diedMs >= LOG_DELAY_MS)
    if (isRepaired && transition === undefined) logActivity(noLossLine(next, atMs))
    if (isRepaired) diedMs = undefined
  }
  if (isSafe) shortage = undefined
}

function isOnline(state: PeerInfo['state'] | undefined): boolean {
  return state === 'alive' || state === 'suspect'
}

function isUnreachable({ state }: PeerInfo): boolean {
  return state === 'dead' || state === 'suspect'
}
