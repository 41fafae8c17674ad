/** The header of an open bucket log in a name's metadata. */
import { runTask } from '@cairn/blocks'
import { facetsOf, isFieldKey, type LogHeader, type RefBody } from '@cairn/core'
import type { RefView } from '../api/refs.ts'
import type { Shell } from '../shell/shell.ts'
import type { RefsState } from './ref-state.ts'

export function hasOpenLog(
  { claimer }: Pick<Shell, 'claimer'>,
  { owner, metadata }: Pick<RefBody | RefView, 'owner' | 'metadata'>
) {
  return claimer.shared && owner === claimer.id && facetsOf(metadata).bucket?.log !== undefined
}

/** Only the commit path sets the header. A user's metadata may be a copy of a bucket's. */
export function withoutLogHeader<T extends Pick<RefBody, 'metadata'>>(body: T): T {
  return { ...body, metadata: body.metadata.filter(({ key }) => !isFieldKey(key, 'log')) }
}

/**
 * Ends the log that a record names, for another update of its ref. Returns true if the log was empty, so that
 * the update can follow this very record, and a condition on its sequence still holds.
 */
export async function endLog({ shell }: RefsState, { name, epoch, metadata }: RefBody): Promise<boolean> {
  const [log, header] = [await shell.refs.logs.attached, facetsOf(metadata).bucket?.log as LogHeader]
  if (epoch === header.epoch && (await runTask(log.seal(name, header)))) return true
  await runTask(log.readClosed(name))
  return false
}
