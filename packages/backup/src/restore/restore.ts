/** One restore: choose the state, write it to disk, and warn if it is incomplete or not the latest. */
import { CairnError } from '@cairn/core'
import type { Context } from '../api/context.ts'
import type { RestoreOptions } from '../api/options.ts'
import type { RestoreResult } from '../api/results.ts'
import { type DownloadOptions, download } from './download.ts'
import { withLatestState } from './latest-state.ts'
import { warnOfState } from './state-warnings.ts'

export interface RestoreHooks extends Pick<DownloadOptions, 'confirm'> {
  /** Called before the warnings about the state. */
  onWritten?(result: RestoreResult): void
}

export async function restore(
  context: Context,
  what: string,
  { wait = false, ...options }: RestoreOptions,
  hooks?: RestoreHooks
): Promise<RestoreResult> {
  if (typeof options.target !== 'string') throw new CairnError('BAD_REQUEST', 'a restore needs a target')
  return await get(context, await withLatestState(context, what), { ...options, wait, isBackup: true }, hooks)
}

/** Like `restore`, for any name, CID or link, which it takes as it is. */
export async function get(
  context: Context,
  what: string,
  { isBackup = false, ...options }: DownloadOptions & { isBackup?: boolean },
  { onWritten, ...hooks }: RestoreHooks = {}
): Promise<RestoreResult> {
  const result = await download(context, what, { ...options, ...hooks })
  onWritten?.(result)
  await warnOfState(context, what, { isBackup })
  return result
}
