/** Formatting of names, their receipts and replaced states. */

import type { Pin, Ref, RefReceiptInfo, Replaced } from '@cairn/client'
import { operand, safe, size } from './format.ts'

/** Printed after a removal. */
export const GC_DELAY_NOTICE = 'Unreferenced data is deleted from every node in a few minutes (see cairn gc).'

/** `acknowledged by amber-fox 12:00:01.120, iron-owl 12:00:01.123`. */
export function acknowledgedBy(receipts: readonly RefReceiptInfo[]): string {
  if (receipts.length === 0) return 'already acknowledged'
  const each = receipts.map(
    ({ name, timeMs }) => `${safe(name)} ${new Date(timeMs).toISOString().slice(11, 23)}`
  )
  return `acknowledged by ${each.join(', ')}`
}

/** `photos  7  bafy…`. */
export function refLine({ name, sequence, root }: Ref): string {
  return `${safe(name)}  ${sequence}  ${root?.toString() ?? '(removed)'}`
}

/** A pin's expiry date by its creator's clock: `2027-01-19`. */
export function untilText({ createdMs, lifetimeMs }: Pick<Pin, 'createdMs' | 'lifetimeMs'>): string {
  return new Date(createdMs + lifetimeMs).toISOString().slice(0, 10)
}

/** Warning for a replaced state that another node wrote, or that shares little with its successor. */
export function replacedText(
  name: string,
  { bytes, sequence, pin, reason, foreign, isBucket }: Replaced
): string {
  const earlier = `${safe(name)}@${sequence}`
  const what =
    foreign === true
      ? `this replaced a state of ${safe(name)} (${size(bytes)}) that another node wrote`
      : `this replaced ${isBucket ? 'the bucket' : 'most of'} ${safe(name)} (${size(bytes)})`
  if (pin === undefined) return `${what}; the old state could not be retained: ${safe(reason ?? '')}`
  const [undo, remove] = [`cairn ref rollback ${operand(name)}`, `cairn rm ${operand(`${name}@${sequence}`)}`]
  return [
    `${what}; the old state is kept until ${untilText(pin)} as ${earlier}`,
    ...(foreign === true
      ? ['  Both nodes share one set of names: use a different name on each machine.']
      : []),
    `  To undo: ${undo}    To free the space: ${remove} --permanent`
  ].join('\n')
}

/** Printed after files of a name were deleted for good. */
export function retainedNotice(name: string | undefined): string {
  const target = name === undefined ? 'NAME' : operand(name)
  const drop = `cairn ref set ${target} ${target} --keep 0`
  return `Earlier states and versions keep their data. To drop the states: ${drop}\n${GC_DELAY_NOTICE}`
}
