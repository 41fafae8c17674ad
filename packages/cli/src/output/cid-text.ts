/** The printed form of a CID. */
import { type Entry, folderOf } from '@cairn/blocks'

/** Undefined for a bucket folder, which has no CID that others could resolve. */
export function cidText(cid: Entry['cid']): string | undefined {
  return folderOf(cid) === undefined ? `${cid}` : undefined
}
