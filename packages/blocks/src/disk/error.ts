/** Translation of file system errors into CairnErrors that name the file and the remedy. */
import { constants } from 'node:os'
import { CairnError, type ErrorCode, isError } from '@cairn/core'

const TRANSLATIONS: Readonly<Record<string, readonly [ErrorCode, string, string]>> = {
  ENOENT: ['NOT_FOUND', 'there is no such file', 'check the path'],
  ENOTDIR: ['FILE_EXISTS', 'a part of the path is not a directory', 'move it away, or choose another target'],
  EISDIR: ['FILE_EXISTS', 'a directory is in the way', 'move it away, or choose another target'],
  ELOOP: ['UNSAFE_PATH', 'a symlink is in the way', 'move it away, or choose another target'],
  EACCES: ['FORBIDDEN', 'access is denied', 'check the permissions'],
  EPERM: ['FORBIDDEN', 'access is denied', 'check the permissions'],
  EROFS: ['READ_ONLY', 'the filesystem is read-only', 'choose another target'],
  ENOSPC: ['FULL', 'the disk is full', 'free some space and run the same command again: it resumes'],
  EDQUOT: [
    'FULL',
    'the disk quota is exceeded',
    'free some space and run the same command again: it resumes'
  ],
  EMFILE: ['TOO_MANY_FILES', 'too many files are open', 'raise the limit: ulimit -n 65536'],
  ENFILE: ['TOO_MANY_FILES', 'too many files are open', 'close some programs'],
  ENAMETOOLONG: ['BAD_NAME', 'the name is too long for this filesystem', 'choose a shorter target'],
  EILSEQ: ['BAD_NAME', 'this filesystem does not allow the name', 'choose a target on another filesystem'],
  EINVAL: ['BAD_NAME', 'this filesystem does not allow the name', 'choose a target on another filesystem']
}

/** The name of a system error. For a full quota Node gives only a number, since libuv has no name for it. */
export function systemCode(error: Error): string | undefined {
  const { code } = error as NodeJS.ErrnoException
  return code === `Unknown system error -${constants.errno.EDQUOT}` ? 'EDQUOT' : code
}

/** The system's error text without code and syscall: `directory not empty`. */
export function systemErrorText({ message }: Error): string {
  return message.replace(/^E[A-Z0-9]+: /, '').replace(/, [a-z]+( '.*')?$/s, '')
}

/** Converts a file system error to a CairnError. Other errors are returned unchanged. */
export function diskError(cause: unknown, path: string): unknown {
  if (CairnError.is(cause)) return cause
  if (!isError(cause) || !('syscall' in cause)) return cause
  const [code, why, hint] = TRANSLATIONS[systemCode(cause) ?? ''] ?? [
    'DISK_FAILED',
    systemErrorText(cause),
    'check the disk'
  ]
  return new CairnError(code, `${path}: ${why}`, { cause, hint })
}

/** Whether a write has failed for one path only. On a full disk, the next one would fail too. */
export function isEntryError(error: unknown): error is CairnError {
  if (!CairnError.is(error)) return false
  if (['FILE_EXISTS', 'FILE_CHANGED', 'UNSAFE_PATH'].includes(error.code)) return true
  const isLocal = isError(error.cause) && 'syscall' in error.cause
  return isLocal && ['FORBIDDEN', 'READ_ONLY', 'DISK_FAILED', 'NOT_FOUND'].includes(error.code)
}

/** Runs `action`, and turns what the filesystem throws into an error about `path`. */
export async function onDisk<T>(path: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action()
  } catch (cause) {
    throw diskError(cause, path)
  }
}

export function hasCode(cause: unknown, codes: readonly string[]): boolean {
  return isError(cause) && codes.includes(systemCode(cause) ?? '')
}
