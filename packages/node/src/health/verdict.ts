/** The verdict that replica counts give, for the network and for one DAG. */
import type { Verdict } from '../api/node.ts'

/** @param short the numbers of under-replicated blocks, indexed by their copies */
export function verdictOf(short: readonly number[], wanted: number): Verdict {
  if ((short[0] ?? 0) > 0) return 'lost'
  if (wanted > 1 && (short[1] ?? 0) > 0) return 'at-risk'
  return short.some((blocks) => blocks > 0) ? 'under-replicated' : 'healthy'
}
