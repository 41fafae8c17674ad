/** How names and those that acknowledged them are shown. */

import type { Pin, Ref, RefReceiptInfo, Replaced } from '@cairn/client'
import { operand, safe, size } from './format.ts'

/** Said after something was removed. */
export const GC_DELAY_NOTE =
  'What nothing else keeps is deleted on every node, some minutes from now (cairn gc).'

/** `acknowledged by amber-fox 12:00:01.120, iron-owl 12:00:01.123`. */
export function acknowledgedBy(receipts: readonly RefReceiptInfo[]): string {
  if (receipts.length === 0) return 'acknowledged before'
  const each = receipts.map(
    ({ name, timeMs }) => `${safe(name)} ${new Date(timeMs).toISOString().slice(11, 23)}`
  )
  return `acknowledged by ${each.join(', ')}`
}

/** `photos  7  bafy…`. */
export function refLine({ name, sequence, root }: Ref): string {
  return `${safe(name)}  ${sequence}  ${root?.toString() ?? '(removed)'}`
}

/** The day on which a pin that is kept for a while ends, as its maker's clock counts: `2027-01-19`. */
export function untilText({ createdMs, lifetimeMs }: Pick<Pin, 'createdMs' | 'lifetimeMs'>): string {
  return new Date(createdMs + lifetimeMs).toISOString().slice(0, 10)
}

/** Warning for a replaced state that another node wrote, or that shares little with its successor. */
export function replacedText(name: string, { bytes, sequence, pin, reason, foreign }: Replaced): string {
  const earlier = `${safe(name)}@${sequence}`
  const what =
    foreign === true
      ? `this replaced a state of ${safe(name)} (${size(bytes)}) that another node wrote`
      : `this replaced most of ${safe(name)} (${size(bytes)})`
  if (pin === undefined) return `${what}; the old state could not be retained: ${safe(reason ?? '')}`
  const [back, away] = [`cairn ref rollback ${operand(name)}`, `cairn rm ${operand(`${name}@${sequence}`)}`]
  return [
    `${what}; the old state is kept until ${untilText(pin)} as ${earlier}`,
    ...(foreign === true
      ? ['  All nodes share one set of names: use a different name on each machine.']
      : []),
    `  To undo: ${back}    To free the space: ${away}`
  ].join('\n')
}
