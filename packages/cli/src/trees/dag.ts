/** From `CID/path` as typed to the CID of what it names, and plain blocks as @cairn/blocks asks for them. */
import { folderOf, type GetBlock, parseCid, resolvePath } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { operand } from '../output/format.ts'
import { parseDagPath } from '../session/parse.ts'
import { resolveDate } from './backup-states.ts'

type Cid = ReturnType<typeof parseCid>

export interface Found {
  /** The CID that the path leads to. */
  cid: Cid
  root: Cid
  path: string[]
  /** What a file or directory of it is called: the last name of the path, the ref, or the CID. */
  name: string
}

/** Of `CID/path`, or of a ref's name in its place. @throws CairnError BAD_CID, NOT_FOUND */
export async function find(typed: string, client: Client, signal: AbortSignal): Promise<Found> {
  const text = await resolveDate(typed, client, signal)
  const getBlock = blocksOf(client, signal)
  const place = `${await client.place(text, { signal })}`
  const { cid: word, path } = parseDagPath(place)
  const root = parseCid(word)
  const name = path.findLast((one) => one !== '.') ?? (place === text ? `${root}` : nameOfRef(text))
  if (path.length === 0) return { cid: root, root, path, name }
  try {
    // as it was typed: a key of a bucket may be no path
    const below = place.slice(place.indexOf(word) + word.length + 1)
    return { cid: await resolvePath(root, below, getBlock), root, path, name }
  } catch (error) {
    if (place === text || !CairnError.is(error, 'NOT_FOUND')) throw error
    // whoever typed a name does not know its CID
    const called = text.split('/').filter(Boolean).slice(0, -path.length).join('/')
    throw new CairnError('NOT_FOUND', `${called} holds no ${path.join('/')}`, {
      cause: error,
      hint: `list what there is: cairn ls ${operand(called)}`
    })
  }
}

/** `photos` of `photos`, `photos@3` and `OWNER/photos`. */
function nameOfRef(text: string): string {
  const last = text.split('/').findLast((name) => name !== '') ?? text
  return last.replace(/@\d+$/, '')
}

/** A folder of a bucket has no CID that others could follow. */
export function cidText(cid: Cid): string | undefined {
  return folderOf(cid) === undefined ? `${cid}` : undefined
}

/** Asks for the root's block once, whoever needs it. For a small file it is all. */
export function withRoot(cid: Cid, getBlock: GetBlock): GetBlock {
  let root: Promise<Uint8Array> | undefined
  return (of) => {
    if (!of.equals(cid)) return getBlock(of)
    root ??= getBlock(cid)
    return root
  }
}

export function blocksOf(client: Client, signal: AbortSignal): GetBlock {
  return (cid) => client.getBlock(cid, { signal, decrypt: true })
}
