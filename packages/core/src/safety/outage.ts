/**
 * The age of an outage. A node cannot tell lost peers from peers that are switched off or cut off from it, so
 * every advice to recover says for how long they have been offline.
 */
import { durationText } from '../base/format.ts'

/** The longest outage that is taken for an ordinary one, ms: a weekend with the machines switched off. */
const RECENT_OUTAGE_MS = 3 * 86_400_000
/** Nodes that went offline within this time are named together, ms. Detecting each takes seconds. */
const TOGETHER_MS = 60_000

export interface OfflineNode {
  readonly name: string
  /** Time since it was last online, ms. Undefined if it has not been seen since this node started. */
  readonly goneMs?: number | undefined
}

/** Whether some of these nodes may have been online a short time ago, and are therefore likely to return. */
export function isRecentOutage(nodes: readonly OfflineNode[]): boolean {
  return nodes.some(({ goneMs = 0 }) => goneMs < RECENT_OUTAGE_MS)
}

/** `amber-fox, iron-owl (offline for 4 min) and calm-elk (not seen since this node started)` */
export function outageText(nodes: readonly OfflineNode[]): string {
  const byAge = new Map<string, string[]>()
  const agesMs = nodes.flatMap(({ goneMs }) => goneMs ?? []).sort((a, b) => a - b)
  for (const { name, goneMs: ownMs } of nodes) {
    const goneMs = ownMs === undefined ? undefined : agesMs.find((ms) => ownMs - ms < TOGETHER_MS)
    const age =
      goneMs === undefined ? 'not seen since this node started' : `offline for ${durationText(goneMs)}`
    byAge.getOrInsert(age, []).push(name)
  }
  return [...byAge].map(([age, names]) => `${names.join(', ')} (${age})`).join(' and ')
}
