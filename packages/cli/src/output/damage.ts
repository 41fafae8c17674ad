/** Text of a damage report: one line for each loss. */
import { type Damage, describeKeys } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { momentText, operand, plural, safe } from './format.ts'

export interface Remedies {
  /** The command had `--discard-lost-ranges`. */
  discardRanges: boolean
  /** It had `--accept-losses`. */
  accept?: boolean | undefined
}

export function damageText(name: string, damage: Damage, { discardRanges }: Remedies): string {
  const { blocks, objects, objectCount, ranges, settings, earlier } = damage
  const lines = [
    ...objects.map(({ key, versionId }) => `lost: ${key}${versionId ? ` (version ${versionId})` : ''}`),
    ...(objectCount > objects.length ? [`lost: ${objectCount - objects.length} more`] : []),
    ...ranges.map((range) => {
      const keys = `${range.of === 'versions' ? 'earlier versions of ' : ''}${describeKeys(range)}`
      if (range.revertedToMs !== undefined) return revertedText(keys, range.revertedToMs)
      return range.outdated ? `lost: recent changes of ${keys}; the rest may be outdated` : `lost: ${keys}`
    }),
    ...(settings
      ? ['lost: the settings; check encryption, retention, quota, policy, CORS and lifecycle']
      : [])
  ]
  if (lines.length === 0)
    lines.push(
      `earlier states, metadata or encrypted files are affected; check with: cairn get ${operand(name)}`
    )
  if (discardRanges && ranges.length > 0)
    lines.push('the lost key ranges were discarded: their keys count as deleted')
  else if (ranges.some(({ revertedToMs }) => revertedToMs !== undefined))
    lines.push('after storing them again, end this report: cairn recover --yes --discard-lost-ranges')
  if (earlier !== undefined)
    lines.push(`to read the last complete state, of sequence ${earlier.sequence}: cairn get ${earlier.root}`)
  const amount = objectCount > 0 ? plural(objectCount, 'entry', 'entries') : plural(blocks, 'block')
  return [`${safe(name)}: ${amount} lost`, ...lines.map((line) => `  ${safe(line)}`)].join('\n')
}

function revertedText(keys: string, toMs: number): string {
  if (toMs === 0) return `missing: the writes to ${keys}`
  return `missing: the writes to ${keys} since ${momentText(toMs)}; earlier ones were restored`
}

/** @param fallback the newest earlier state whose top folder can be read */
export function lostTopText(name: string, fallback?: { state: string; isSet: boolean }): string {
  const text = `${safe(name)}: the top folder or file is lost`
  if (fallback === undefined) return `${text}, so none of its files can be restored`
  const state = safe(operand(fallback.state))
  return fallback.isSet
    ? `${text}, so it was set back to ${state}\n  missing: all later updates; store them again`
    : `${text}\n  to restore what is left of an earlier state: cairn get ${state}`
}

export function dataLost(
  names: readonly string[],
  damages: readonly Damage[],
  { discardRanges, accept }: Remedies
): CairnError {
  const discard = '; listings stop at a lost key range until you add --discard-lost-ranges'
  const hasRanges =
    !discardRanges &&
    damages.some(({ ranges }) => ranges.some(({ revertedToMs }) => revertedToMs === undefined))
  const advice = accept
    ? 'store the lost data again if you have it; the loss is accepted'
    : 'store the lost data again, delete it, or add --accept-losses'
  return new CairnError(
    'DATA_LOST',
    `data was lost in ${names.join(', ')}; everything else can be used again`,
    {
      hint: hasRanges ? advice + discard : advice
    }
  )
}
