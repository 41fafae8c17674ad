/**
 * Translation of OS and LevelDB errors into store errors. Free space, file descriptors and write access can
 * come back, so they get codes that callers retry on; a damaged index can be rebuilt. Any other error means
 * that the disk has failed.
 */
import { systemCode, systemErrorText } from '@cairn/blocks/fs'
import { CairnError, type ErrorCode, isError, sized } from '@cairn/core'

const ERROR_CODES: Record<string, ErrorCode> = {
  ENOSPC: 'FULL', // no blocks, or no inodes
  EDQUOT: 'FULL',
  EFBIG: 'FULL', // RLIMIT_FSIZE; Node ignores the SIGXFSZ that comes with it
  EROFS: 'READ_ONLY',
  EMFILE: 'TOO_MANY_FILES',
  ENFILE: 'TOO_MANY_FILES',
  LEVEL_CORRUPTION: 'STORE_DAMAGED'
}

/** LevelDB reports the strerror text, not the errno. */
const ERROR_TEXTS: readonly (readonly [string, keyof typeof ERROR_CODES])[] = [
  ['No space left on device', 'ENOSPC'],
  ['Disk quota exceeded', 'EDQUOT'],
  ['File too large', 'EFBIG'],
  ['Read-only file system', 'EROFS'],
  ['Too many open files', 'EMFILE']
]

const HINTS: Partial<Record<ErrorCode, string>> = {
  FULL: 'free some disk space or raise the quota; the node then accepts blocks again by itself',
  READ_ONLY: 'remount the file system read-write; reads still work',
  TOO_MANY_FILES: 'raise the limit on open files (`ulimit -n`)',
  STORE_DAMAGED: 'restart the node to rebuild the index from the segments',
  DISK_FAILED: 'check the system log for disk errors; other nodes hold replicas of its data'
}

/** Converts a file system or index error to a CairnError. A CairnError is returned unchanged. */
export function storeError(cause: unknown, operation: string): CairnError {
  if (CairnError.is(cause)) return cause
  const { code, reason } = classifyError(cause)
  const hint = HINTS[code] ?? ''
  return new CairnError(code, `${operation}: ${reason}`, {
    cause,
    hint
  })
}

/** Searches the cause chain, because LevelDB wraps the real reason in a generic open error. */
function classifyError(cause: unknown): { code: ErrorCode; reason: string } {
  const reason = isError(cause) ? systemErrorText(cause) : String(cause)
  for (let error = cause; isError(error); error = error.cause) {
    const code = ERROR_CODES[systemCode(error) ?? '']
    if (code !== undefined) return { code, reason }
    const match = ERROR_TEXTS.find(([text]) => (error as Error).message.includes(text))
    if (match !== undefined)
      return { code: ERROR_CODES[match[1]] as ErrorCode, reason: match[0].toLowerCase() }
  }
  return { code: 'DISK_FAILED', reason }
}

export function diskFullError(): CairnError {
  return new CairnError('FULL', 'the disk is full, although this node is below its capacity', {
    hint: 'remove other files from the disk; the node then accepts data again'
  })
}

export function fullError(capacity: number): CairnError {
  return new CairnError('FULL', `this node has used all of its ${sized(capacity)}`, {
    hint: 'nothing is lost, and other nodes store new data; to store more here: cairn start --capacity SIZE'
  })
}

/** Whether an error, or one of its causes, has the errno `code`. */
export function isErrno(cause: unknown, code: string): boolean {
  for (let error = cause; isError(error); error = error.cause) {
    if (systemCode(error) === code) return true
  }
  return false
}
