/**
 * The names that a command keeps beside a backup until it has finished, such as `NAME@partial`. A key in its
 * metadata distinguishes each from a user's name with that spelling.
 */
import type { Client, Ref } from '@cairn/client'
import { writerOf } from '@cairn/client/internal'
import { CairnError } from '@cairn/core'
import { undefinedOn } from '../api/errors.ts'
import { hasPlainNamesake, isDecrypted, isShared } from './states.ts'

export interface SideName {
  suffix: string
  flag: string
}

/** The state of a run that has not finished. */
export const PARTIAL: SideName = { suffix: '@partial', flag: 'backup.partial' }
/** Retains each tree of a rewrite until it is pinned. */
export const STAGING: SideName = { suffix: '@rewrite', flag: 'backup.rewrite' }

export interface Backup {
  name: string
  /** Whether its name, or the title of a state, is encrypted. */
  isEncrypted: boolean
}

export interface SideNames {
  /** An encrypted name comes before a plain one. */
  own: Ref[]
  /** Those that may belong to another person's backup. */
  foreign: Ref[]
  /** Those without the flag. */
  unrelated: Ref[]
}

export async function sideNamesOf(
  client: Client,
  backup: Backup,
  { suffix, flag }: SideName,
  signal: AbortSignal
): Promise<SideNames> {
  const listed = await client.refs.list({ name: backup.name + suffix, signal }).catch((error: unknown) => {
    if (!CairnError.is(error, 'BAD_NAME')) throw error
    return [] // the name is too long for the suffix
  })
  const live = listed.filter(({ root }) => root !== undefined)
  const isEncrypted = backup.isEncrypted || live.some(isDecrypted)
  const found: SideNames = { own: [], foreign: [], unrelated: [] }
  for (const ref of live.toSorted((a, b) => Number(isDecrypted(b)) - Number(isDecrypted(a)))) {
    if (!(flag in ref.metadata)) found.unrelated.push(ref)
    else if (isEncrypted && (await mayBeForeign(client, backup.name, ref, signal))) found.foreign.push(ref)
    else found.own.push(ref)
  }
  return found
}

/**
 * In a private network, a person who cannot see an encrypted backup may use its name in plain text. A plain
 * side name is still the user's if this node has written it, as before the backup became encrypted.
 */
async function mayBeForeign(client: Client, name: string, ref: Ref, signal: AbortSignal): Promise<boolean> {
  if (isDecrypted(ref) || !(await isShared(client))) return false
  const [self] = await client.refs.owners(signal)
  return writerOf(ref) !== self || (await hasPlainNamesake(client, name, signal))
}

/** Uses the name as the nodes see it, so that it never removes a plain name in place of an encrypted one. */
export async function removeSideName(
  client: Client,
  { name, hiddenAs = name }: Pick<Ref, 'name' | 'hiddenAs'>,
  signal: AbortSignal
): Promise<void> {
  // A simultaneous command may have removed it.
  await client.refs.rm(hiddenAs, { signal }).catch(undefinedOn('NOT_FOUND'))
}
