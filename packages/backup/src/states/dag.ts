/** Resolution of `NAME/path` and `CID/path` to a CID, and block getters for `@cairn/blocks`. */

import { CODECS, type GetBlock, parseCid, parseDagPath, resolvePath } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { CairnError, createLru, operand } from '@cairn/core'
import { findPastBucket, type PastBucket } from './bucket-history.ts'
import { asDataLost } from './losses.ts'
import { findState } from './states.ts'
import { timeSpellingError } from './time-suffix.ts'

type Cid = ReturnType<typeof parseCid>

/** Limit on the retained nodes of one path: sixteen folders of the largest size. */
const RETAINED_BYTES_MAX = 32 * 1024 * 1024

export interface Found {
  /** The CID that the path leads to. */
  cid: Cid
  root: Cid
  path: string[]
  /** The default local file name: the last path component, the ref's name, or the CID. */
  name: string
}

/** Resolves `CID/path`, `NAME/path` or `NAME@DATE/path`. @throws CairnError BAD_CID, NOT_FOUND */
export function find(typed: string, client: Client, signal: AbortSignal): Promise<Found> {
  return locate(typed, client, signal).catch(asDataLost(typed, client, signal))
}

async function locate(typed: string, client: Client, signal: AbortSignal): Promise<Found> {
  const backup = await findState(typed, client, signal)
  const text = backup === undefined ? typed : backup.state.name + backup.path
  const where = backup === undefined ? typed : `${backup.state.root}${backup.path}`
  const getBlock = blocksOf(client, signal)
  const past = backup === undefined ? await findPastBucket(typed, { client, getBlock, signal }) : undefined
  if (past !== undefined) return await findInPast(past, typed, getBlock)
  const located = await client.content.place(where, { signal }).catch((error: unknown) => {
    throw (CairnError.is(error, 'NOT_FOUND') && timeSpellingError(where)) || error
  })
  const location = `${located}`
  const { cid: rootText, path } = parseDagPath(location)
  const root = parseCid(rootText)
  const name = path.findLast((one) => one !== '.') ?? (location === text ? `${root}` : nameOfRef(text))
  if (path.length === 0) return { cid: root, root, path, name }
  try {
    // Use the text as typed: a bucket key need not be a valid path.
    const below = location.slice(location.indexOf(rootText) + rootText.length + 1)
    return { cid: await resolvePath(root, below, getBlock), root, path, name }
  } catch (error) {
    if (location === text || !CairnError.is(error, 'NOT_FOUND')) throw error
    // Report the name that the user typed, not its CID.
    const called = text.split('/').filter(Boolean).slice(0, -path.length).join('/')
    throw new CairnError('NOT_FOUND', `${called} does not contain ${path.join('/')}`, {
      cause: error,
      hint: `list its contents: cairn ls ${operand(called)}`
    })
  }
}

async function findInPast(
  { root, folder, ...past }: PastBucket,
  typed: string,
  getBlock: GetBlock
): Promise<Found> {
  const path = past.path.split('/').filter((name) => name !== '' && name !== '.')
  const cid = await resolvePath(folder, past.path, getBlock).catch((cause: unknown) => {
    if (!CairnError.is(cause, 'NOT_FOUND')) throw cause
    const then = typed.slice(0, -past.path.length - 1)
    throw new CairnError('NOT_FOUND', `${then} does not contain ${past.path}`, {
      cause,
      hint: `list its contents: cairn ls ${operand(then)}`
    })
  })
  return { cid, root, path, name: path.at(-1) ?? nameOfRef(past.name) }
}

/** Extracts `photos` from `photos`, `photos@3` and `OWNER/photos`. */
function nameOfRef(text: string): string {
  const last = text.split('/').findLast((name) => name !== '') ?? text
  return last.replace(/@\d+$/, '')
}

/** Caches the root block, which several callers need. For a small file it is the only block. */
export function withRoot(cid: Cid, getBlock: GetBlock): GetBlock {
  let root: Promise<Uint8Array> | undefined
  return (of) => {
    if (!of.equals(cid)) return getBlock(of)
    root ??= getBlock(cid)
    return root
  }
}

/** A client that reads each node only once, so that repeated attempts to resolve a path get further. */
export function withRetainedNodes(client: Client): Client {
  const nodes = createLru<string, Uint8Array>({ max: RETAINED_BYTES_MAX, weigh: ({ length }) => length })
  const getBlock: Client['getBlock'] = async (cid, options) => {
    if (parseCid(`${cid}`).code === CODECS.raw) return await client.getBlock(cid, options)
    const bytes = nodes.get(`${cid}`) ?? (await client.getBlock(cid, options))
    nodes.set(`${cid}`, bytes)
    return bytes
  }
  return { ...client, getBlock }
}

/** @param typed the name that is read, so that its lost blocks fail with DATA_LOST */
export function blocksOf(client: Client, signal: AbortSignal, typed?: string): GetBlock {
  const onError = typed === undefined ? undefined : asDataLost(typed, client, signal)
  return (cid) => client.getBlock(cid, { signal, decrypt: true }).catch(onError)
}
