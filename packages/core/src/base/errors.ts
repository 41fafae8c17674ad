/**
 * Error codes and `CairnError`, for failures that originate outside Cairn's own code. A caller's bug is a
 * TypeError or RangeError instead, and absence is `undefined`.
 */
import { hintAsCall } from './hints.ts'

/**
 * The manual's error reference is generated from this table: each code needs a one-line doc comment. No error
 * has the exit code 6 or 10, because those tell a script that its data is stored.
 */
const KINDS = {
  // Content
  /** The bytes of an uploaded block do not match its CID. */
  BAD_BLOCK: { status: 400, exit: 7, retryable: false },
  /** A stored or received block failed verification. */
  BLOCK_CORRUPT: { status: 502, exit: 7, retryable: true },
  /** A file does not have the expected digest. */
  DIGEST_MISMATCH: { status: 422, exit: 7, retryable: false },
  /** A block exceeds the limit of 2 MiB. */
  BLOCK_TOO_LARGE: { status: 413, exit: 2, retryable: false },
  /** A CID is malformed or uses an unsupported hash function. */
  BAD_CID: { status: 400, exit: 2, retryable: false },
  /** A CAR archive is malformed or truncated. */
  BAD_CAR: { status: 400, exit: 7, retryable: false },
  /** A block is not a valid part of the file, directory or bucket that links to it. */
  BAD_DAG: { status: 422, exit: 7, retryable: false },
  /** A name or key is not valid. */
  BAD_NAME: { status: 400, exit: 1, retryable: false },
  /** A file changed while it was being read. */
  FILE_CHANGED: { status: 409, exit: 1, retryable: true },
  /** The destination already exists. */
  FILE_EXISTS: { status: 409, exit: 1, retryable: false },
  /** A path in the content is unsafe to write, for example because it leaves the destination. */
  UNSAFE_PATH: { status: 422, exit: 7, retryable: false },
  /** The requested content, name or file does not exist. */
  NOT_FOUND: { status: 404, exit: 4, retryable: false },
  /** No reachable node delivered a block. It may be on a node that is offline, or it may be lost. */
  NO_PROVIDER: { status: 504, exit: 5, retryable: true },
  /** Stored data was lost together with every node that had it. */
  DATA_LOST: { status: 500, exit: 7, retryable: false },
  // Network
  /** A message, claim or receipt is malformed or has an invalid signature. */
  BAD_MESSAGE: { status: 400, exit: 1, retryable: false },
  /** An invite is malformed or cannot be used. */
  BAD_INVITE: { status: 400, exit: 2, retryable: false },
  /** A peer or a signed record belongs to another network. */
  WRONG_NETWORK: { status: 403, exit: 8, retryable: false },
  /** The network secret does not match. */
  WRONG_SECRET: { status: 403, exit: 8, retryable: false },
  /** A peer or node runs an incompatible version. */
  WRONG_VERSION: { status: 409, exit: 1, retryable: false },
  /** A node, or a quorum of nodes, could not be reached. */
  UNREACHABLE: { status: 503, exit: 3, retryable: true },
  /** An operation did not finish in time; a write may still take effect. */
  TIMEOUT: { status: 504, exit: 5, retryable: true },
  /** The node is overloaded or the resource is in use; retry later. */
  BUSY: { status: 503, exit: 1, retryable: true },
  /** Fewer nodes than required acknowledged a write. */
  TOO_FEW_REPLICAS: { status: 503, exit: 11, retryable: true },
  /** Most nodes did not answer, so replacing the network secret could lock out nodes that joined them. */
  NO_MAJORITY: { status: 409, exit: 11, retryable: true },
  /** The operation would remove the last replica of some blocks. */
  LAST_COPY: { status: 409, exit: 7, retryable: false },
  // Names and buckets
  /** Several updates of a name conflict, and none has a quorum. */
  REF_CONFLICT: { status: 409, exit: 1, retryable: false },
  /** A compare-and-swap failed because the name has changed. */
  REF_STALE: { status: 409, exit: 1, retryable: false },
  /** An object does not meet the condition of the request. */
  PRECONDITION_FAILED: { status: 412, exit: 1, retryable: false },
  /** A bucket cannot be removed because it contains objects. */
  NOT_EMPTY: { status: 409, exit: 1, retryable: false },
  /** A retention, a legal hold or versioning protects the object or bucket from this change. */
  OBJECT_LOCKED: { status: 403, exit: 8, retryable: false },
  /** The write would exceed the bucket's quota, or yours among friends or in a public network. */
  QUOTA_EXCEEDED: { status: 507, exit: 9, retryable: false },
  /** The request needs the time, but the clock is implausible, or object lock lacks a second clock. */
  CLOCK_UNCONFIRMED: { status: 503, exit: 11, retryable: true },
  // Storage
  /** There is not enough free space or quota. */
  FULL: { status: 507, exit: 9, retryable: true },
  /** The store is read-only. */
  READ_ONLY: { status: 503, exit: 1, retryable: false },
  /** The process has reached its limit of open files. */
  TOO_MANY_FILES: { status: 503, exit: 1, retryable: true },
  /** A disk operation failed. */
  DISK_FAILED: { status: 500, exit: 1, retryable: false },
  /** Files in the data directory are damaged. */
  STORE_DAMAGED: { status: 500, exit: 7, retryable: false },
  /** The data was written by a newer version of Cairn. */
  NEWER_VERSION: { status: 500, exit: 1, retryable: false },
  /** Another process is using the data directory. */
  LOCKED: { status: 409, exit: 1, retryable: true },
  // API and configuration
  /** A setting, or a combination of settings, is invalid. */
  BAD_CONFIG: { status: 400, exit: 2, retryable: false },
  /** A request or command has invalid arguments. */
  BAD_REQUEST: { status: 400, exit: 2, retryable: false },
  /** A request exceeds a size limit. */
  TOO_LARGE: { status: 413, exit: 2, retryable: false },
  /** The credentials are missing, invalid or expired. */
  UNAUTHORIZED: { status: 401, exit: 8, retryable: false },
  /** The credentials do not permit this operation. */
  FORBIDDEN: { status: 403, exit: 8, retryable: false },
  /** Another process is listening on the port. */
  PORT_IN_USE: { status: 500, exit: 1, retryable: true },
  /** An unexpected failure, or an error code that this version does not know. */
  INTERNAL: { status: 500, exit: 1, retryable: false }
} as const

export type ErrorCode = keyof typeof KINDS

/**
 * True for an error of any realm. In a test runner's sandbox or an iframe, errors of Node and of the page are
 * not instances of the `Error` that is seen here. With `name`, true only for an error of that name, such as
 * RangeError.
 */
export function isError(value: unknown, name?: string): value is Error {
  const found = value instanceof Error || ERROR_TAGS.has(Object.prototype.toString.call(value))
  return found && (name === undefined || (value as Error).name === name)
}

const ERROR_TAGS: ReadonlySet<string> = new Set(['[object Error]', '[object DOMException]'])

/** The errors inside an AggregateError; any other error by itself. */
export function errorsOf(error: unknown): readonly unknown[] {
  const { errors } = isError(error) ? (error as Error & { errors?: unknown }) : {}
  return Array.isArray(errors) && errors.length > 0 ? errors : [error]
}

export interface CairnErrorOptions extends ErrorOptions {
  /** The next step for the reader, as one sentence or a command. */
  hint?: string
}

/**
 * The only error that Cairn throws deliberately: an external failure that a caller may handle. Branch on
 * `code`; messages may change.
 */
export class CairnError extends Error {
  override readonly name = 'CairnError'
  readonly code: ErrorCode
  /** The next step, with commands translated to library calls. */
  readonly hint: string | undefined
  readonly #typed: string | undefined

  constructor(code: ErrorCode, message: string, options: CairnErrorOptions = {}) {
    super(message, 'cause' in options ? { cause: options.cause } : undefined)
    this.code = code
    this.hint = options.hint && hintAsCall(options.hint)
    this.#typed = options.hint
  }

  /** The next step, as CLI commands. */
  get shellHint(): string | undefined {
    return this.#typed
  }

  /** The HTTP status that carries this error. */
  get status(): number {
    return KINDS[this.code].status
  }

  /** The exit code of a command that ends with this error. */
  get exit(): number {
    return KINDS[this.code].exit
  }

  /** Whether the same call may succeed later with nothing changed by the caller. */
  get retryable(): boolean {
    return KINDS[this.code].retryable
  }

  /** True for a CairnError of any realm or copy of this package, with `code` if one is given. */
  static is(error: unknown, code?: ErrorCode): error is CairnError {
    if (!isError(error, 'CairnError')) return false
    return code === undefined || (error as CairnError).code === code
  }

  /** The form used by HTTP and `--json`, with the CLI hint. */
  toJSON(): ErrorBody {
    const { code, message, shellHint: hint, retryable, exit } = this
    return { code, message, ...(hint === undefined ? {} : { hint }), retryable, exit }
  }

  /** The error that `toJSON` described; an unknown code (a newer node's) becomes INTERNAL. */
  static from(body: { code: string; message: string; hint?: string }): CairnError {
    const code = Object.hasOwn(KINDS, body.code) ? (body.code as ErrorCode) : 'INTERNAL'
    return new CairnError(code, body.message, body.hint === undefined ? {} : { hint: body.hint })
  }
}

/**
 * Abort reason for a prefetch or hedged request. Shared, because constructing an error costs as much as
 * reading a small block.
 */
export const NOT_WANTED = new CairnError('TIMEOUT', 'no longer wanted')

/** In a NO_PROVIDER message, it precedes the comma-separated names of the sleeping machines with a copy. */
export const ASLEEP_PREFIX = 'its copies are on machines that are asleep: '

/** True if a read failed because the data is out of reach, for now or for good. */
export function isUnreadable(error: unknown): error is CairnError {
  return CairnError.is(error) && ['NO_PROVIDER', 'BLOCK_CORRUPT', 'DATA_LOST'].includes(error.code)
}

export interface ErrorBody {
  code: ErrorCode
  message: string
  hint?: string
  retryable: boolean
  exit: number
}
