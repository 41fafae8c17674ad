/**
 * Lifeguard's dynamic suspicion timeout (Dadgar et al. 2017, §4.2). With a single accuser the timeout is
 * long, because the accuser may be the slow one. Each independent confirmation shortens it.
 */

import type { PeerId } from '../base/block.ts'
import type { Config } from '../base/config.ts'

export interface Suspicion {
  readonly incarnation: number
  /** The accusers in order of arrival. At most `wanted + 1`. */
  readonly accusers: PeerId[]
  startMs: number
  dueMs: number
}

/** Confirmations needed for the minimum timeout: with the first accuser, about half of the other members. */
export function confirmationsNeeded(members: number, config: Config): number {
  return Math.max(0, Math.min(config.confirmations, Math.floor((members - 1) / 2)))
}

export function suspicionTimeoutMs(confirmations: number, members: number, config: Config): number {
  const min = config.suspicionMinMs * Math.max(1, Math.log10(members))
  const max = config.suspicionMaxFactor * min
  const needed = confirmationsNeeded(members, config)
  if (confirmations <= 0) return max // also with only two members, where nobody can confirm
  if (confirmations >= needed) return min
  return max - ((max - min) * Math.log(confirmations + 1)) / Math.log(needed + 1)
}

export function suspect(
  incarnation: number,
  accuser: PeerId,
  members: number,
  context: TimeAndConfig
): Suspicion {
  const dueMs = context.nowMs + suspicionTimeoutMs(0, members, context.config)
  return { incarnation, accusers: [accuser], startMs: context.nowMs, dueMs }
}

/** Adds an accuser. Returns false if nothing changed. The timeout never grows. */
export function confirm(suspicion: Suspicion, accuser: PeerId, members: number, config: Config): boolean {
  const confirmations = suspicion.accusers.length
  if (confirmations > confirmationsNeeded(members, config)) return false
  if (suspicion.accusers.includes(accuser)) return false
  suspicion.accusers.push(accuser)
  const dueMs = suspicion.startMs + suspicionTimeoutMs(confirmations, members, config)
  suspicion.dueMs = Math.min(suspicion.dueMs, dueMs)
  return true
}

export interface TimeAndConfig {
  nowMs: number
  config: Config
}
