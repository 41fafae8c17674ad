/**
 * Exit codes and error output: a message, a searchable code and a hint. Scripts should branch on the exit
 * code or `error.code`, never on the wording.
 */
import { systemCode, systemErrorText } from '@cairn/blocks/fs'
import { CairnError, type ErrorCode, isError, omitUndefined } from '@cairn/core'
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
  /** Stored, except for files that could not be read. */
  incomplete: 10,
  /** Too few nodes answered, so a write was refused or is unconfirmed. */
  noQuorum: 11,
  /** 128 + SIGINT, as shells report it. */
  interrupted: 130,
  terminated: 143
} as const

/** The exit codes of a backup that was saved. */
export const SAVED: readonly number[] = [EXIT.ok, EXIT.underReplicated, EXIT.incomplete]

/** The meaning of each exit code, for `--help` and the manual. */
export const EXIT_MEANINGS: Readonly<Record<(typeof EXIT)[keyof typeof EXIT], string>> = {
  0: 'success',
  1: 'failure',
  2: 'invalid usage or configuration',
  3: 'no node reachable',
  4: 'not found',
  5: 'timeout, or no online node has the data',
  6: 'under-replicated: stored, but with too few copies',
  7: 'integrity check failed',
  8: 'permission denied',
  9: 'out of space',
  10: 'stored, except for what is listed',
  11: 'no quorum, or too few nodes: a write was refused or is unconfirmed',
  130: 'interrupted (Ctrl-C)',
  143: 'terminated (SIGTERM)'
}

/** The error code for each exit code of a spawned node. */
const OF_NODE: Readonly<Record<number, ErrorCode>> = {
  [EXIT.usage]: 'BAD_CONFIG',
  [EXIT.unreachable]: 'UNREACHABLE',
  [EXIT.notFound]: 'NOT_FOUND',
  [EXIT.timeout]: 'TIMEOUT',
  [EXIT.integrity]: 'STORE_DAMAGED',
  [EXIT.auth]: 'FORBIDDEN',
  [EXIT.quota]: 'FULL'
}

/** Lets the parent exit with the node's exit code. @param exit null if the node was killed */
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

/** Messages and exit codes for system errors. Any other system error is a plain failure. */
const SYSTEM: Record<string, { message: string; exit: number; hint?: string }> = {
  ENOENT: { message: 'there is no such file or directory', exit: EXIT.notFound, hint: 'check the path' },
  ENOTDIR: {
    message: 'a component of the path is not a directory',
    exit: EXIT.notFound,
    hint: 'check the path'
  },
  EISDIR: { message: 'expected a file, but this is a directory', exit: EXIT.failure },
  EEXIST: { message: 'it already exists', exit: EXIT.failure },
  EACCES: { message: 'permission denied', exit: EXIT.failure, hint: 'check its permissions' },
  EPERM: { message: 'operation not permitted', exit: EXIT.failure, hint: 'check its permissions' },
  EROFS: { message: 'read-only file system', exit: EXIT.failure },
  EIO: {
    message: 'input/output error',
    exit: EXIT.failure,
    hint: 'check the system log; the disk may be failing'
  },
  ENAMETOOLONG: { message: 'the name is too long for this file system', exit: EXIT.failure },
  EMFILE: { message: 'too many files are open', exit: EXIT.failure, hint: 'raise the limit: ulimit -n' },
  ENOSPC: {
    message: 'the disk is full',
    exit: EXIT.quota,
    hint: 'free some space, and run the same command again'
  },
  EDQUOT: {
    message: 'your quota on that disk is used up',
    exit: EXIT.quota,
    hint: 'free some space, and run the same command again'
  }
}

const TOKEN_HINT = "set CAIRN_TOKEN to the contents of the file `token` in that node's data directory"

/** A node that wants a token advises an HTTP header, which is of no use in a shell. */
function hintOf(error: CairnError): string | undefined {
  const own = error.shellHint ?? error.hint
  return error.code === 'UNAUTHORIZED' && (own === undefined || own.includes('Bearer')) ? TOKEN_HINT : own
}

/** Converts any thrown value to a printable failure. */
export function describeFailure(error: unknown): Failure {
  if (CairnError.is(error)) {
    const { code, message } = error
    const hint = hintOf(error)
    return CairnError.from(hint === undefined ? { code, message } : { code, message, hint }).toJSON()
  }
  if (isError(error, 'TimeoutError')) {
    return {
      code: 'TIMEOUT',
      message: 'it took longer than --timeout allows',
      hint: 'raise --timeout, or check the network with cairn status',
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
    const message = `${where}${known?.message ?? systemErrorText(error)}`
    return { code, message, ...hint, retryable: false, exit: known?.exit ?? EXIT.failure }
  }
  return {
    code: 'INTERNAL',
    message: isError(error) ? `${error.name}: ${error.message}` : String(error),
    hint: 'this is a bug in Cairn; please report it with the output of CAIRN_DEBUG=1',
    retryable: false,
    exit: EXIT.failure
  }
}

/** The column of the error code, if the message is short enough. */
const CODE_COLUMN = 64

/** The human-readable form: the message and code, then the hint. */
export function failureText(failure: Failure, out: Pick<Output, 'prose'>): string {
  const [first = '', ...rest] = safeProse(failure.message).split('\n')
  const head = `error: ${first}`
  const gap = ' '.repeat(Math.max(2, CODE_COLUMN - head.length))
  // System error codes add nothing to the message.
  const code = Object.hasOwn(SYSTEM, failure.code) ? '' : gap + out.prose('dim', failure.code)
  const lines = [`${out.prose('red', 'error:')} ${first}${code}`, ...rest.map((line) => `  ${line}`)]
  if (failure.hint !== undefined) {
    const [hint = '', ...more] = safeProse(failure.hint).split('\n')
    lines.push(`  try: ${hint}`, ...more.map((line) => `       ${line}`))
  }
  return lines.join('\n')
}

/** The failure with which the output of a command ends, as text or as JSON. The inverse of `printFailure`. */
export function lastFailureIn(output: string): Partial<Failure> | undefined {
  const lines = output.trimEnd().split('\n')
  const last = lines.at(-1) ?? ''
  if (/^\{"v":\d+,"error":\{.*\}$/.test(last)) return (JSON.parse(last) as { error: Failure }).error
  const [head = '', ...indented] = lines.slice(lines.findLastIndex((line) => !line.startsWith('  ')))
  const [, first, code] = /^error: (.*?)(?: {2,}([A-Z_]+))?$/.exec(head) ?? []
  if (first === undefined) return undefined
  const [message = '', hint] = [first, ...indented].join('\n').split('\n  try: ')
  return omitUndefined({
    code,
    message: message.replaceAll('\n  ', '\n'),
    hint: hint?.replace(/\n +/g, '\n')
  })
}

/**
 * Prints the error and returns the exit code. With `--json` the error is the last line of stdout, so that a
 * script needs only one stream. Commands that write content to stdout use stderr instead.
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
  described: Failure,
  out: Output,
  options: { stdoutIsContent?: boolean } = {}
): void {
  const { hint } = described
  const failure = hint === undefined ? described : { ...described, hint: out.advice(hint) }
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
