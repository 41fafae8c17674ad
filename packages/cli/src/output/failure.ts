/**
 * How a command that fails says so, and with which exit code: what went wrong, a code to search for,
 * and what to do next. A script branches on the exit code or on `error.code`, never on the words.
 */
import { systemCode, systemWords } from '@cairn/blocks/fs'
import { CairnError, type ErrorCode, isError } from '@cairn/core'
import { safeProse } from './format.ts'
import { JSON_VERSION, type Output } from './output.ts'

export const EXIT = {
  ok: 0,
  failure: 1,
  usage: 2,
  unreachable: 3,
  notFound: 4,
  timeout: 5,
  underReplicated: 6,
  integrity: 7,
  auth: 8,
  quota: 9,
  /** Kept, but for some files that could not be read. */
  incomplete: 10,
  /** 128 + SIGINT, as shells report it. */
  interrupted: 130,
  terminated: 143
} as const

/** What a command fails with that started a node, by the exit code of the node. */
const OF_NODE: Readonly<Record<number, ErrorCode>> = {
  [EXIT.usage]: 'BAD_CONFIG',
  [EXIT.unreachable]: 'UNREACHABLE',
  [EXIT.notFound]: 'NOT_FOUND',
  [EXIT.timeout]: 'TIMEOUT',
  [EXIT.integrity]: 'STORE_DAMAGED',
  [EXIT.auth]: 'FORBIDDEN',
  [EXIT.quota]: 'FULL'
}

/** So that it exits with the same code. @param exit null for a node that was killed */
export function codeOfNode(exit: number | null): ErrorCode {
  return OF_NODE[exit ?? EXIT.failure] ?? 'INTERNAL'
}

export interface Failure {
  code: string
  message: string
  hint?: string
  retryable: boolean
  exit: number
}

/** What the system calls it -> what it means here. Anything else of the system's is a plain failure. */
const SYSTEM: Record<string, { says: string; exit: number; hint?: string }> = {
  ENOENT: { says: 'there is no such file or directory', exit: EXIT.notFound, hint: 'check the path' },
  ENOTDIR: { says: 'a part of the path is a file', exit: EXIT.notFound, hint: 'check the path' },
  EISDIR: { says: 'it is a directory, and a file was expected', exit: EXIT.failure },
  EEXIST: { says: 'there is something of that name already', exit: EXIT.failure },
  EACCES: { says: 'not allowed', exit: EXIT.failure, hint: 'check who may read or write it' },
  EPERM: { says: 'not allowed', exit: EXIT.failure, hint: 'check who may read or write it' },
  EROFS: { says: 'the disk can only be read', exit: EXIT.failure },
  EIO: { says: 'the disk failed', exit: EXIT.failure, hint: 'look at the system log' },
  ENAMETOOLONG: { says: 'the name is too long for this disk', exit: EXIT.failure },
  EMFILE: { says: 'too many files are open', exit: EXIT.failure, hint: 'allow more: ulimit -n' },
  ENOSPC: {
    says: 'the disk is full',
    exit: EXIT.quota,
    hint: 'make room on that disk, and run the same command again'
  },
  EDQUOT: {
    says: 'your quota on that disk is used up',
    exit: EXIT.quota,
    hint: 'make room in the quota, and run the same command again'
  }
}

/** Where the command can say better what to do than whoever made the error. */
const HINTS: { [code in ErrorCode]?: string } = {
  UNAUTHORIZED: 'CAIRN_TOKEN=… with what is in the file `token` of the home of that node'
}

/** Any thrown value, as what is shown of it. */
export function describeFailure(error: unknown): Failure {
  if (CairnError.is(error)) {
    const { code, message } = error
    const hint = HINTS[code] ?? error.shellHint ?? error.hint
    return CairnError.from(hint === undefined ? { code, message } : { code, message, hint }).toJSON()
  }
  if (isError(error, 'TimeoutError')) {
    return {
      code: 'TIMEOUT',
      message: 'it took longer than --timeout allows',
      hint: 'allow more with --timeout, or see what is wrong with: cairn status',
      retryable: true,
      exit: EXIT.timeout
    }
  }
  const { code, syscall } = error as NodeJS.ErrnoException
  if (isError(error) && typeof code === 'string' && syscall !== undefined) {
    const known = SYSTEM[systemCode(error) ?? code]
    const hint = known?.hint === undefined ? {} : { hint: known.hint }
    const { path } = error as NodeJS.ErrnoException
    const where = path === undefined ? '' : `${path === '' ? 'the empty path' : path}: `
    const message = `${where}${known?.says ?? systemWords(error)}`
    return { code, message, ...hint, retryable: false, exit: known?.exit ?? EXIT.failure }
  }
  return {
    code: 'INTERNAL',
    message: isError(error) ? `${error.name}: ${error.message}` : String(error),
    hint: 'this is a defect of Cairn: CAIRN_DEBUG=1 shows where; please report it',
    retryable: false,
    exit: EXIT.failure
  }
}

/** Column at which the code stands, where the message leaves room. */
const CODE_COLUMN = 64

/** Two lines for a person. */
export function failureText(failure: Failure, out: Pick<Output, 'prose'>): string {
  const [first = '', ...rest] = safeProse(failure.message).split('\n')
  const head = `error: ${first}`
  const gap = ' '.repeat(Math.max(2, CODE_COLUMN - head.length))
  // The system's own codes tell a person nothing that the message does not.
  const code = Object.hasOwn(SYSTEM, failure.code) ? '' : gap + out.prose('dim', failure.code)
  const lines = [`${out.prose('red', 'error:')} ${first}${code}`, ...rest.map((line) => `  ${line}`)]
  if (failure.hint !== undefined) {
    const [hint = '', ...more] = safeProse(failure.hint).split('\n')
    lines.push(`  try: ${hint}`, ...more.map((line) => `       ${line}`))
  }
  return lines.join('\n')
}

/**
 * Prints the error and returns the exit code. With `--json` it is the last line of stdout, so that one
 * stream tells a script all; a command whose stdout is content says it on stderr instead.
 */
export function reportFailure(
  error: unknown,
  out: Output,
  options: { stdoutIsContent?: boolean } = {}
): number {
  const failure = describeFailure(error)
  printFailure(failure, out, options)
  if (process.env.CAIRN_DEBUG && isError(error)) out.streams.stderr.write(`${error.stack}\n${causes(error)}`)
  return failure.exit
}

export function printFailure(
  failure: Failure,
  out: Output,
  options: { stdoutIsContent?: boolean } = {}
): void {
  const { stdout, stderr } = out.streams
  out.live.clear()
  if (out.json) {
    const stream = options.stdoutIsContent === true ? stderr : stdout
    stream.write(`${JSON.stringify({ v: JSON_VERSION, error: failure })}\n`)
  } else {
    stderr.write(`${failureText(failure, out)}\n`)
  }
}

function causes(error: Error): string {
  const { cause } = error
  return isError(cause) ? `caused by ${cause.stack}\n${causes(cause)}` : ''
}
