/** Text of a damage report: one line for each loss. */
import { type Damage, describeKeys } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { operand, plural, safe } from './format.ts'

export function damageText(name: string, { blocks, objects, objectCount, ranges, settings }: Damage): string {
  const lines = [
    ...objects.map(({ key, versionId }) => `lost: ${key}${versionId ? ` (version ${versionId})` : ''}`),
    ...(objectCount > objects.length ? [`lost: ${objectCount - objects.length} more`] : []),
    ...ranges.map((range) => {
      const keys = `${range.of === 'versions' ? 'earlier versions of ' : ''}${describeKeys(range)}`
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
  const amount = objectCount > 0 ? plural(objectCount, 'entry', 'entries') : plural(blocks, 'block')
  return [`${safe(name)}: ${amount} lost`, ...lines.map((line) => `  ${safe(line)}`)].join('\n')
}

/** @param earlier the newest earlier state whose top folder can be read */
export function lostTopText(name: string, earlier?: string): string {
  const text = `${safe(name)}: the top folder or file is lost, so nothing can be restored`
  if (earlier === undefined) return text
  return `${text}\n  to restore the newest earlier state that is left: cairn get ${safe(operand(earlier))}`
}

export const hasLosses = ({ blocks, objectCount }: Damage): boolean => blocks > 0 || objectCount > 0

export function dataLost(names: readonly string[], damages: readonly Damage[]): CairnError {
  const discard = '; listings stop at a lost key range until you add --discard-lost-ranges'
  const hasRanges = damages.some(({ ranges }) => ranges.length > 0)
  return new CairnError(
    'DATA_LOST',
    `data was lost in ${names.join(', ')}; everything else can be used again`,
    {
      hint: `store the lost data again, delete it, or add --accept-losses${hasRanges ? discard : ''}`
    }
  )
}
