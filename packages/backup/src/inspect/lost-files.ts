/** The paths of the files that have lost blocks. A client finds them, because only it can decrypt paths. */
import { posix } from 'node:path'
import { isDamagedFile, keptAs, type UnreadablePart, walk } from '@cairn/blocks'
import type { Client, DagStatus } from '@cairn/client'
import { CairnError, isUnreadable } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { describePart } from '../restore/unreadable-parts.ts'
import { blocksOf, find } from '../states/dag.ts'
import { resolveState } from '../states/states.ts'

/** Paths that one listing has. */
const PATHS_MAX = 1_000
/** The status of the network searches this many trees, for this long in all, ms. */
const TREES_MAX = 5
const SEARCH_MS = 10_000

export interface LostFiles {
  /** A name, the title of a pin, or a CID. */
  readonly title: string
  readonly root: string
  /** Files, and folders that cannot be listed. A dot is the whole tree. */
  readonly paths: string[]
  /** Folders and buckets of which some entries cannot be listed, so that their paths are unknown. */
  unlisted?: UnreadablePart[]
  /** Why other files may be lost too. */
  incomplete?: string
}

/** The paths from the top of the name, and phrases for the parts whose paths are unknown. */
export function lostPaths({ title, paths, unlisted = [] }: LostFiles): string[] {
  const fullPath = (path: string) => (path === '' ? title : `${title.replace(/\/$/, '')}/${path}`)
  return [
    ...paths.map((path) => (path === '.' ? `all of ${title}` : fullPath(path))),
    ...unlisted.map((part) => describePart({ ...part, path: fullPath(part.path) }))
  ]
}

/** The status of a name, a state or a CID, and its lost files if some of it remains. */
export async function statusWithLostFiles(
  context: Context,
  text: string
): Promise<{ dag: DagStatus; lost?: LostFiles }> {
  const { signal } = context
  const client = await context.client()
  const dag = await client.status(await resolveState(text, client, signal), { signal })
  const isPartlyLost = dag.verdict === 'lost' && dag.holders.length > 0
  return isPartlyLost ? { dag, lost: await lostFilesOf(client, text, dag, signal) } : { dag }
}

/** Searches the tree whose status this is. */
async function lostFilesOf(
  client: Client,
  title: string,
  status: DagStatus,
  signal: AbortSignal
): Promise<LostFiles> {
  const files: LostFiles = { title, root: `${status.root}`, paths: [] }
  await addPaths(files, status, client, signal).catch((error: unknown) => {
    if (!CairnError.is(error)) throw error
    files.incomplete = error.message
  })
  return files
}

/** Searches the first of the damaged trees that the status of the network reports, names before pins. */
export async function lostFilesAmong(
  client: Client,
  roots: readonly string[],
  signal: AbortSignal
): Promise<LostFiles[]> {
  if (roots.length === 0) return []
  const timeout = AbortSignal.timeout(SEARCH_MS)
  const limited = AbortSignal.any([signal, timeout])
  const found: LostFiles[] = []
  for (const [root, title] of [...(await titlesOf(client, roots, signal))].slice(0, TREES_MAX)) {
    try {
      found.push(await lostFilesOf(client, title, await client.status(root, { signal: limited }), limited))
    } catch (error) {
      signal.throwIfAborted()
      if (timeout.aborted) found.push({ title, root, paths: [], incomplete: 'the search takes longer' })
      else if (CairnError.is(error)) found.push({ title, root, paths: [], incomplete: error.message })
      else throw error
    }
  }
  return found
}

/** By root. A token that may not list names gets the CIDs. */
async function titlesOf(
  client: Client,
  roots: readonly string[],
  signal: AbortSignal
): Promise<Map<string, string>> {
  const titles = new Map<string, string>()
  const add = (root: string, title = root): void => {
    if (roots.includes(root) && !titles.has(root)) titles.set(root, title)
  }
  try {
    for (const { root, name } of await client.refs.list({ trusted: true, signal })) add(`${root}`, name)
    for (const cid of roots.filter((root) => !titles.has(root)))
      for await (const { name } of client.pins.list({ cid, signal })) add(cid, name)
  } catch (error) {
    if (!CairnError.is(error, 'FORBIDDEN')) throw error
  }
  for (const root of roots) add(root)
  return titles
}

async function addPaths(
  files: LostFiles,
  status: DagStatus,
  client: Client,
  signal: AbortSignal
): Promise<void> {
  const lost = new Set(status.lost.map(String))
  const [lostBlocks = 0] = status.byCopies
  if (lostBlocks > lost.size) files.incomplete = `only ${lost.size} of the lost blocks were traced`
  const add = (part: UnreadablePart): void => {
    const { paths, unlisted = [] } = files
    const path = singleEntryOf(part)
    if (paths.length + unlisted.length >= PATHS_MAX)
      files.incomplete = `only the first ${PATHS_MAX} are listed`
    else if (path === undefined) files.unlisted = [...unlisted, part]
    else if (!paths.includes(path)) paths.push(path)
  }
  const read = blocksOf(client, signal)
  const isLost = (cid: DagStatus['root']): boolean => lost.has(`${keptAs(cid)}`)
  // The search for a block that is known to be lost would only take time.
  const getBlock: typeof read = (cid) =>
    isLost(cid) ? Promise.reject(new CairnError('NO_PROVIDER', `no node has ${keptAs(cid)}`)) : read(cid)
  try {
    const { cid: top } = await find(files.root, client, signal)
    const entries = walk(top, getBlock, { onLeftOut() {}, onUnreadable: add, withEncrypted: true })
    for await (const { type, cid, path } of entries)
      if (type === 'file' && (await isDamagedFile({ getBlock, isLost }, cid).catch(trueIfUnreadable)))
        add({ path: path.join('/') })
  } catch (error) {
    if (!isUnreadable(error)) throw error
    add({ path: '' })
  }
}

/** The path of the part, if it is exactly one file or folder. A bucket reports even those as key ranges. */
function singleEntryOf({ path, partly, keys }: UnreadablePart): string | undefined {
  if (partly !== true) return path || '.'
  if (keys === undefined) return undefined
  const { from, to } = keys
  const key = from.replace(/\/$/, '')
  const isOneEntry = to === (key === from ? `${key}\0` : `${key}0`) // 0 is the character after the slash
  return isOneEntry ? posix.join(path, key) : undefined
}

function trueIfUnreadable(error: unknown): true {
  if (!isUnreadable(error)) throw error
  return true
}
