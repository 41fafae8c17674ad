/** `cairn ls`: list a directory, or all names and pins. */

import { createContent } from '@cairn/backup'
import { describeRoot, type Entry, type GetBlock, readDirectory, stat } from '@cairn/blocks'
import type { Command } from 'commander'
import { cidText } from '../output/cid-text.ts'
import { safe, size } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { listRoots } from './ls-roots.ts'

export function addLs(root: Command, program: Program): void {
  root
    .command('ls')
    .argument('[NAME|CID[/PATH]|LINK]', 'directory to list (default: all names and pins)')
    .summary('list stored data, or a directory')
    .action(act(program, ls))
}

/** Entries whose blocks are fetched concurrently. An estimate: one client batch. */
const STATS_AT_ONCE = 16

const LEFT_OUT_SHOWN_MAX = 10

interface Line {
  name: string
  type: string
  size: number | undefined
  /** Undefined for a folder of a bucket. */
  cid: string | undefined
}

async function ls(session: Session, text: string | undefined): Promise<void> {
  if (text === undefined) return listRoots(session)
  const { out } = session
  const { cid, root, name, getBlock } = await createContent(session).open(text)
  const leftOut: string[] = []
  const details = {
    name: name === `${root}` ? '' : name, // the CID has a column of its own
    onLeftOut: (name: string, why: string) => void leftOut.push(`${safe(name)} (${why})`)
  }
  await out.list(linesOf(cid, getBlock, details), ['NAME', '>SIZE', 'CID'], cells, ['CID'])
  if (leftOut.length > 0) {
    const more = leftOut.length > LEFT_OUT_SHOWN_MAX ? ', …' : ''
    out.warn(`not listed: ${leftOut.slice(0, LEFT_OUT_SHOWN_MAX).join(', ')}${more}`)
  }
}

function cells({ name, type, size: bytes, cid }: Line): string[] {
  const isFile = type === 'file' && bytes !== undefined
  return [safe(name) + (type === 'directory' ? '/' : ''), isFile ? size(bytes) : '-', cid ?? '-']
}

async function* linesOf(
  cid: Entry['cid'],
  getBlock: GetBlock,
  { name, onLeftOut }: { name: string; onLeftOut: (name: string, why: string) => void }
): AsyncGenerator<Line> {
  const details = await stat(cid, getBlock)
  if (details.type !== 'directory') {
    yield { name, type: details.type, size: details.size, cid: cidText(cid) }
    return
  }
  let entries: Entry[] = []
  for await (const entry of readDirectory(cid, getBlock, { onLeftOut })) {
    entries.push(entry)
    if (entries.length < STATS_AT_ONCE) continue
    yield* await Promise.all(entries.map((each) => lineOf(each, getBlock)))
    entries = []
  }
  yield* await Promise.all(entries.map((each) => lineOf(each, getBlock)))
}

/** The directory entry fully describes a single-block file. Other entries need their own block. */
async function lineOf(entry: Entry, getBlock: GetBlock): Promise<Line> {
  const { name, cid, dagSize, type } = entry
  if (type !== undefined) return { name, type, size: dagSize, cid: cidText(cid) }
  const details = await describeRoot(cid, getBlock)
  return { name, type: details.type, size: details.size, cid: cidText(cid) }
}
