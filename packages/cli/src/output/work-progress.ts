/** Progress line for a long-running request to a node. */
import type { WorkProgress } from '@cairn/client'
import { count, duration, plural } from './format.ts'

/** `working: 1,200 of 34,000 blocks · 12 s`. */
export function workLine({ blocks, names, of }: WorkProgress, waitedMs: number): string {
  const [done, unit] = names === undefined ? [blocks, 'block'] : [names, 'name']
  const counted = of === undefined ? plural(done ?? 0, unit) : `${count(done ?? 0)} of ${plural(of, unit)}`
  return [`working${done === undefined ? '' : `: ${counted}`}`, duration(waitedMs)].join(' · ')
}
