/**
 * Entries of a zip or tar archive. A bucket can hold keys that are not valid file paths (`/a`, `a//b`, `a`
 * beside `a/b`). They are skipped and listed in a text file at the end, so the archive is always readable.
 */
import { type GetBlock, type WalkEntry, walk } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'

const REPORT_NAME = 'CAIRN-SKIPPED.txt'
/** Skipped paths that the report names. The rest are counted. */
const REPORTED_MAX = 1_000

export type ArchiveEntry = WalkEntry | { type: 'report'; path: string[]; bytes: Uint8Array }

/** @param backslashes whether names may contain them. Zip readers on Windows treat them as separators */
export async function* archiveEntries(
  cid: CID,
  getBlock: GetBlock,
  { backslashes }: { backslashes: boolean }
): AsyncGenerator<ArchiveEntry, void> {
  const lines: string[] = []
  let skipped = 0
  let name = REPORT_NAME
  const onLeftOut = (path: string, reason: string): void => {
    if (skipped++ < REPORTED_MAX) lines.push(`${JSON.stringify(path)}: ${reason}\n`)
  }
  for await (const entry of walk(cid, getBlock, { onLeftOut })) {
    const path = entry.path.join('/')
    if (path === name) name = `${name}.txt`
    if (!backslashes && path.includes('\\')) onLeftOut(path, 'the name contains a backslash')
    else yield entry
  }
  if (skipped === 0) return
  const text = `Entries that could not be stored in this archive: ${skipped}\n\n${lines.join('')}`
  yield { type: 'report', path: [name], bytes: new TextEncoder().encode(text) }
}
