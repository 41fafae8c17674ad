/** Converts any thrown value to a CairnError. Unexpected errors get the code INTERNAL. */
import { systemErrorText } from '@cairn/blocks/fs'
import { CairnError, isError } from '@cairn/core'

export function asCairnError(error: unknown): CairnError {
  if (CairnError.is(error)) return error
  return new CairnError('INTERNAL', textOf(error), { cause: error })
}

type Log = (level: 'warn' | 'error', text: string) => void

/** Runs best-effort work. On failure, logs the error and returns undefined. */
export async function attempt<T>(
  { log }: { readonly log: Log },
  what: string,
  work: () => Promise<T>
): Promise<T | undefined> {
  try {
    return await work()
  } catch (error) {
    log('error', `${what}: ${asCairnError(error).message}`)
    return undefined
  }
}

/** The text of an error. A system error gets its path and loses its errno prefix. */
function textOf(error: unknown): string {
  if (!isError(error)) return String(error)
  const { syscall, path } = error as NodeJS.ErrnoException
  if (syscall === undefined) return error.message
  return `${path === undefined ? '' : `${path}: `}${systemErrorText(error)}`
}
