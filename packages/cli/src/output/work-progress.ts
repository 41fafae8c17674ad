/** How far a node is with an answer that takes it long, in one line. */
import type { WorkProgress } from '@cairn/client'
import { count, duration, plural } from './format.ts'

/** `the node is at work: 1,200 of 34,000 blocks · 12 s`. */
export function workLine({ blocks, names, of }: WorkProgress, waitedMs: number): string {
  const [done, unit] = names === undefined ? [blocks, 'block'] : [names, 'name']
  const counted = of === undefined ? plural(done ?? 0, unit) : `${count(done ?? 0)} of ${plural(of, unit)}`
  return [`the node is at work${done === undefined ? '' : `: ${counted}`}`, duration(waitedMs)].join(' · ')
}
