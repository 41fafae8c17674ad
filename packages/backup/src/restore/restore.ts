/** One restore: choose the state, write it to disk, and warn if it is incomplete or not the latest. */
import { CairnError } from '@cairn/core'
import type { Context } from '../api/context.ts'
import type { RestoreOptions } from '../api/options.ts'
import type { RestoreResult } from '../api/results.ts'
import { type DownloadOptions, download } from './download.ts'
import { withLatestState } from './latest-state.ts'
import { warnOfState } from './state-warnings.ts'

/** @param onWritten is called before the warnings about the state */
export async function restore(
  context: Context,
  what: string,
  { wait = false, ...options }: RestoreOptions & Pick<DownloadOptions, 'confirm'>,
  onWritten?: (result: RestoreResult) => void
): Promise<RestoreResult> {
  if (typeof options.target !== 'string') throw new CairnError('BAD_REQUEST', 'a restore needs a target')
  const source = await withLatestState(context, what)
  const result = await download(context, source, { ...options, wait })
  onWritten?.(result)
  await warnOfState(context, source, { isBackup: true })
  return result
}
