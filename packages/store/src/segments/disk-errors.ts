/**
 * What the operating system's errors mean for a store. Room, file descriptors and write permission may come
 * back, so those errors are typed, and callers try again. An index can be made again. Any other error of a
 * disk means that it has failed.
 */
import { systemCode, systemWords } from '@cairn/blocks/fs'
import { CairnError, type ErrorCode, isError, sized } from '@cairn/core'

const MEANINGS: Record<string, ErrorCode> = {
  ENOSPC: 'FULL', // no blocks, or no inodes
  EDQUOT: 'FULL',
  EFBIG: 'FULL', // RLIMIT_FSIZE; Node ignores the SIGXFSZ that comes with it
  EROFS: 'READ_ONLY',
  EMFILE: 'TOO_MANY_FILES',
  ENFILE: 'TOO_MANY_FILES',
  LEVEL_CORRUPTION: 'STORE_DAMAGED'
}

/** LevelDB passes on the words of strerror, and not the number. */
const WORDS: readonly (readonly [string, keyof typeof MEANINGS])[] = [
  ['No space left on device', 'ENOSPC'],
  ['Disk quota exceeded', 'EDQUOT'],
  ['File too large', 'EFBIG'],
  ['Read-only file system', 'EROFS'],
  ['Too many open files', 'EMFILE']
]

const HINTS: Partial<Record<ErrorCode, string>> = {
  FULL: 'make room on the disk, or raise its quota: then it takes blocks again by itself',
  READ_ONLY: 'mount the file system for writing; reads go on',
  TOO_MANY_FILES: 'raise the limit on open files (`ulimit -n`)',
  STORE_DAMAGED: 'restart the node: it makes the index again from the segments',
  DISK_FAILED: 'look at the system log for errors of the disk; the other members hold what this one held'
}

/** The CairnError for an error of the file system or of the index. A CairnError stays as it is. */
export function storeError(cause: unknown, doing: string): CairnError {
  if (CairnError.is(cause)) return cause
  const { code, said } = meaning(cause)
  const hint = HINTS[code] ?? ''
  return new CairnError(code, `${doing}: ${said}`, {
    cause,
    hint
  })
}

/** LevelDB says only that it failed to open, and has the reason as its cause. */
function meaning(cause: unknown): { code: ErrorCode; said: string } {
  const said = isError(cause) ? systemWords(cause) : String(cause)
  for (let error = cause; isError(error); error = error.cause) {
    const code = MEANINGS[systemCode(error) ?? '']
    if (code !== undefined) return { code, said }
    const words = WORDS.find(([text]) => (error as Error).message.includes(text))
    if (words !== undefined) return { code: MEANINGS[words[1]] as ErrorCode, said: words[0].toLowerCase() }
  }
  return { code: 'DISK_FAILED', said }
}

export function fullError(capacity: number): CairnError {
  return new CairnError('FULL', `this node has used all of its ${sized(capacity)}`, {
    hint: 'nothing is lost: the others take what is new; for more here: cairn start --capacity SIZE'
  })
}

/** Whether an error, or one of its causes, has the errno `code`. */
export function isErrno(cause: unknown, code: string): boolean {
  for (let error = cause; isError(error); error = error.cause) {
    if (systemCode(error) === code) return true
  }
  return false
}
