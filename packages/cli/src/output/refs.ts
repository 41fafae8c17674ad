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

/** Of what a name pointed to, when most of it is not in what took its place. */
export function replacedText(name: string, { bytes, sequence, pin, reason }: Replaced): string {
  const earlier = `${safe(name)}@${sequence}`
  const what = `most of what ${safe(name)} was (${size(bytes)}) is not in this`
  if (pin === undefined) return `${what}, and could not be kept: ${safe(reason ?? '')}`
  const [back, away] = [`cairn ref rollback ${operand(name)}`, `cairn rm ${operand(`${name}@${sequence}`)}`]
  return [
    `${what}: that is kept until ${untilText(pin)} as ${earlier}`,
    `  was this a mistake? ${back}    not needed? ${away}`
  ].join('\n')
}
