/**
 * The names of signing keys that the user has asked this node to renew. A name with lost blocks cannot be
 * claimed, so without this list nothing would show that it is the user's, and no walk would report its loss.
 */
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { readIfExists, writeAtomically } from '../base/files.ts'

const FILE = 'key-names'
const VERSION = '1'

/** The ids of their refs. @throws CairnError BAD_CONFIG */
export async function readKeyNames(home: string): Promise<string[]> {
  const path = join(home, FILE)
  const [version, ...ids] = `${(await readIfExists(path)) ?? VERSION}`.trim().split('\n')
  if (version === VERSION) return ids
  throw new CairnError('BAD_CONFIG', `${path} is damaged, or was written by a newer version`, {
    hint: 'delete it, and renew the leases of your signing keys again'
  })
}

/** Returns whether any of them is new. Calls must not overlap. */
export async function addKeyNames(home: string, ids: readonly string[]): Promise<boolean> {
  if (ids.length === 0) return false
  const known = await readKeyNames(home)
  const all = new Set([...known, ...ids])
  if (all.size === known.length) return false
  await writeAtomically(join(home, FILE), `${[VERSION, ...all].join('\n')}\n`)
  return true
}
