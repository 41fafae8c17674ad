/**
 * Guard against the takeover of another person's backup. In a private network, a person who cannot see an
 * encrypted name may use the same name in plain text. Once the encrypted name is gone, the spelling resolves
 * to that person's name, and a run would apply its retention to that person's states.
 */
import { resolve } from 'node:path'
import { HIDDEN_PREFIX, hideName } from '@cairn/blocks'
import type { Client, Ref } from '@cairn/client'
import { writerOf } from '@cairn/client/internal'
import { BACKUP_SETTINGS, CairnError, toRefName } from '@cairn/core'
import { operand, safe } from '../output/format.ts'
import { readSecret } from '../session/secret.ts'
import type { Session } from '../session/session.ts'
import { readBackupRecord } from './backup-record.ts'
import { isDecrypted, isShared, statesOf } from './backup-states.ts'
import type { Sources } from './sources.ts'

export interface IntendedBackup {
  name: string
  /** The name as it is now. */
  ref: Ref | undefined
  /** The absolute paths of the run. Undefined for stdin. */
  paths: readonly string[] | undefined
  encrypt: boolean | undefined
}

export function absolutePaths({ root, paths }: Sources): string[] | undefined {
  return root === '-' ? undefined : paths.map(({ onDisk }) => resolve(onDisk))
}

/** Whether the user has states of this backup with encrypted titles. */
export async function hasEncryptedStates({ home, signal, ...session }: Session, name: string) {
  if ((await readSecret(home)) === undefined) return false
  return (await statesOf(await session.client(), name, signal)).some(isDecrypted)
}

/** Whether the user had an encrypted backup of this name, and a foreign plain name has its place. */
export async function isNameTaken(session: Session, backup: IntendedBackup): Promise<boolean> {
  const secret = await readSecret(session.home)
  if (secret === undefined || !(await isForeignPlainName(session, backup))) return false
  if (await hasEncryptedStates(session, backup.name)) return true
  const hidden = backup.encrypt === true ? await hideName(secret, toRefName(backup.name)) : undefined
  return hidden !== undefined && (await hasRecord(await session.client(), hidden, session.signal))
}

/** A plain name is the user's if it has the user's encrypted record, or this node put these paths there. */
export async function isForeignPlainName(
  { home, signal, ...session }: Session,
  { ref, paths = [] }: Pick<IntendedBackup, 'ref' | 'paths'>
): Promise<boolean> {
  if (ref?.root === undefined || isDecrypted(ref)) return false
  const client = await session.client()
  if (!(await isShared(client))) return false
  const { isUnreadable = false, sources = [] } = await readBackupRecord(ref.metadata, await readSecret(home))
  if (ref.metadata[`${BACKUP_SETTINGS}0`]?.startsWith(HIDDEN_PREFIX)) return isUnreadable
  const hasSamePaths = sources.length === 0 || sources.some((path) => paths.includes(path))
  return !hasSamePaths || writerOf(ref) !== (await client.refs.owners(signal))[0]
}

/** A removed name still has a record. Without a quorum, the name is checked when it is updated. */
async function hasRecord(client: Client, stored: string, signal: AbortSignal): Promise<boolean> {
  try {
    await client.refs.get(stored, { signal })
    return true
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND') || CairnError.is(error, 'TOO_FEW_REPLICAS')) return false
    throw error
  }
}

export function nameTakenError(name: string): CairnError {
  const message =
    `${safe(name)} is no longer the name of your encrypted backup, but an unencrypted name, ` +
    "which may be another person's"
  return new CairnError('BAD_REQUEST', message, {
    hint: `choose another --name. If that name is yours, remove it first: cairn rm ${operand(name)}`
  })
}
