/**
 * Entry point of `cairn-client/fs`, for Node: `cairn put` and `cairn get` of a local file or folder, with a
 * program's own client. `docs/reference/library.md` lists its exports.
 */
import { resolve } from 'node:path'
import { homePath } from '@cairn/blocks/node'
import type { Ack, Client, PutOptions, PutResult, Signalled } from '@cairn/client'
import { checkOptions, type KnownOptions } from '@cairn/client/internal'
import { CairnError, omitUndefined } from '@cairn/core'
import { type BackupHost, call, type Reporter } from './api/context.ts'
import type { RestoreResult, Skipped } from './api/results.ts'
import { get } from './restore/restore.ts'
import { preparePut } from './upload/put-path.ts'

export type { RestoreResult, Skipped }

export interface PathOptions extends Signalled {
  /** The total of a put is undefined until the folder has been measured. */
  onProgress?: (progress: { bytes: number; total: number | undefined }) => void
  /** Receives the sentences that the CLI prints as warnings. */
  onWarning?: (message: string) => void
  /**
   * A data directory, which is never stored. With it, a put under a name remembers its files there, and the
   * next one reads only those that have changed. Without it, nothing is written and every file is read.
   */
  home?: string
}

export interface PutPathOptions
  extends PathOptions,
    Pick<PutOptions, 'chunker' | 'digests' | 'encrypt' | 'expect' | 'hash' | 'replicas'> {
  /** Stores the content under this name, like `cairn put --name`. */
  ref?: string
  /** Without `ref`: the label of the pin. Default: the name of the file or folder. */
  title?: string
  /** With `ref`: the number of earlier states that the name retains. */
  keep?: number
  /** With `ref`: the name expires this long after its last update, ms. */
  lifetimeMs?: number
  /** The receipts to wait for. Default: `all`. */
  ack?: Ack
  /** Includes the files whose names begin with a dot. */
  hidden?: boolean
  /** Patterns as in `.gitignore`. The folder's `.cairnignore` files apply too. */
  exclude?: string[]
  /** Stores modes and modification times, which changes the CID. */
  preserve?: boolean
  /** If false, a file that cannot be read is left out and listed in `skipped`. By default the put fails. */
  strict?: boolean
}

export interface PutPathResult extends PutResult {
  /** The number of files and symlinks. */
  files: number
  skipped: Skipped
}

export interface GetPathOptions extends PathOptions {
  /** Overwrites existing files that differ. */
  force?: boolean
  /** Reads the written files back, and compares them with their stored digests. */
  check?: boolean
}

const COMMON: KnownOptions<PathOptions> = { signal: true, onProgress: true, onWarning: true, home: true }
const GET: KnownOptions<GetPathOptions> = { ...COMMON, force: true, check: true }
const PUT: KnownOptions<PutPathOptions> = {
  ...COMMON,
  ref: true,
  title: true,
  keep: true,
  lifetimeMs: true,
  ack: true,
  hidden: true,
  exclude: true,
  preserve: true,
  strict: true,
  chunker: true,
  digests: true,
  encrypt: true,
  expect: true,
  hash: true,
  replicas: true
}

/**
 * Stores a local file or folder, as `cairn put` does, and encrypts it where `client.put` would. Call it again
 * to resume: blocks that are stored already are not sent again. Sockets, pipes and devices are left out.
 * @throws ENOENT if the path does not exist; CairnError FORBIDDEN if a file cannot be read
 */
export async function putPath(
  client: Client,
  path: string,
  options: PutPathOptions = {}
): Promise<PutPathResult> {
  checkOptions('putPath', options, PUT)
  const { signal, onProgress, onWarning, home, ref: name, lifetimeMs: lifetime, ...rest } = options
  const { ack = 'all', strict = true } = rest
  checkPath(path)
  if (name !== undefined && typeof name !== 'string')
    throw new TypeError(
      'the option ref of putPath must be a name; keep and lifetimeMs are options of their own'
    )
  if (rest.exclude !== undefined && !Array.isArray(rest.exclude))
    throw new TypeError('the option exclude of putPath must be an array of patterns')
  if (name === undefined && (lifetime ?? rest.keep) !== undefined)
    throw new TypeError('the options keep and lifetimeMs of putPath need a ref')
  return await call(hostOf(client, options), { signal }, async (context) => {
    const upload = await preparePut(context, resolve(path)) // a relative - would be stdin
    const encrypt = await client.content.encrypts({ ref: name, encrypt: rest.encrypt, signal })
    const { result, files, selection } = await upload({
      ...omitUndefined({ ...rest, name, lifetime }),
      ack,
      strict,
      encrypt
    })
    return { ...result, files, skipped: selection.skipped() }
  })
}

/**
 * Writes a stored file or folder to disk, as `cairn get` does. Call it again to resume: whatever is present
 * and correct is not fetched again. A folder becomes `target`. A file goes into it, if it is a folder.
 * @param where a CID or a name, optionally followed by `/PATH`
 * @throws FILE_EXISTS if other content is in the way; NO_PROVIDER after all that can be read is written
 */
export async function getPath(
  client: Client,
  where: PutResult['cid'] | string,
  target: string,
  options: GetPathOptions = {}
): Promise<RestoreResult> {
  checkOptions('getPath', options, GET)
  const { force, check, signal } = options
  checkPath(target)
  return await call(hostOf(client, options), { signal }, (context) =>
    get(context, `${where}`, { target, ...omitUndefined({ force, check }) })
  )
}

/** An empty path usually comes from an unset variable, and must not stand for the current folder. */
function checkPath(path: string): void {
  if (typeof path !== 'string' || path === '') throw new TypeError('the path must be a non-empty string')
}

/** The client has the keys, and each put says whether it encrypts. So the host has none, and creates none. */
function hostOf(client: Client, { home, ...listeners }: PathOptions): BackupHost {
  return {
    home: homePath(home),
    isReadOnly: home === undefined,
    defaults: {},
    signingKey: undefined,
    async client(link) {
      if (link === undefined) return client
      throw new CairnError('BAD_REQUEST', 'a link is neither a CID nor a name', {
        hint: 'use parseLink, and create a client with its server as `files` and its secret'
      })
    },
    secret: async () => undefined,
    createSecret: async () => false,
    signingKeyIds: async () => [],
    hasNode: async () => false,
    reporter: reporterOf(listeners)
  }
}

function reporterOf({ onProgress, onWarning }: PathOptions): Reporter {
  return {
    showsProgress: onProgress !== undefined,
    info() {},
    warn: (message) => onWarning?.(message),
    emit(event) {
      if (event.type === 'uploading') onProgress?.({ bytes: event.storedBytes, total: event.totalBytes })
      if (event.type === 'downloading') onProgress?.({ bytes: event.doneBytes, total: event.totalBytes })
    }
  }
}
