/** Path lookup across Unicode normalization forms: é may be stored as one code point (NFC) or two (NFD). */
import { type GetBlock, resolvePath } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** The stored spelling of `path` below `root`. Undefined if it equals the input or does not exist. */
export async function storedSpelling(
  root: CID,
  path: readonly string[],
  getBlock: GetBlock
): Promise<string[] | undefined> {
  if (path.every((name) => formsOf(name).length === 1)) return undefined
  const stored: string[] = []
  let at = root
  for (const typed of path) {
    const found = await firstExisting(at, formsOf(typed), getBlock)
    if (found === undefined) return undefined
    stored.push(found.name)
    at = found.cid
  }
  return path.every((name, i) => name === stored[i]) ? undefined : stored
}

/** The typed form comes first, because a tree may contain both. */
const formsOf = (name: string): string[] => [...new Set([name, name.normalize('NFC'), name.normalize('NFD')])]

async function firstExisting(
  at: CID,
  names: readonly string[],
  getBlock: GetBlock
): Promise<{ name: string; cid: CID } | undefined> {
  for (const name of names) {
    try {
      return { name, cid: await resolvePath(at, [name], getBlock) }
    } catch (error) {
      if (!CairnError.is(error, 'NOT_FOUND')) throw error
    }
  }
  return undefined
}
