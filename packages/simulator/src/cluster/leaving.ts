/**
 * Simulated graceful leave, as in the real node: the core decides whether the member may go, and the others
 * confirm that they are staying.
 */
import { mayLeave, type PeerId } from '@cairn/core'
import { feed } from '../engine/simulation.ts'
import type { Cluster } from './state.ts'

/** A member that is leaving for good. */
export interface Leaving {
  readonly node: number
  /** The inquiry that asks whether the others are staying. Sent once everything is handed over. */
  inquiry: number | undefined
}

/** Returns undefined, without any announcement, if the member may not leave. */
export function beginLeaving(cluster: Cluster, node: number): Leaving | undefined {
  const core = cluster.cores[node]
  if (core === undefined || mayLeave(core).verdict === 'stay') return undefined
  feed(cluster, node, { type: 'leave' })
  return { node, inquiry: undefined }
}

/** Advances a leave by one check. On `gone`, the member's last messages have been sent. */
export function goOnLeaving(cluster: Cluster, leaving: Leaving): 'gone' | 'stays' | 'waits' {
  const { node, inquiry } = leaving
  const core = cluster.cores[node]
  if (core === undefined) return 'stays'
  const silent: readonly PeerId[] | undefined =
    inquiry === undefined ? undefined : cluster.inquiries.get(inquiry)
  const { verdict } = mayLeave(core, silent)
  if (verdict === 'stay') {
    feed(cluster, node, { type: 'stay' })
    return 'stays'
  }
  if (verdict === 'go' && silent !== undefined) {
    feed(cluster, node, { type: 'left-now' })
    return 'gone'
  }
  if (inquiry !== undefined && silent === undefined) return 'waits'
  leaving.inquiry = verdict === 'go' || silent !== undefined ? cluster.nextId++ : undefined
  if (leaving.inquiry !== undefined)
    feed(cluster, node, { type: 'inquire', request: leaving.inquiry, keys: [] })
  return 'waits'
}
