/**
 * Guard against the takeover of another person's backup. In a private network, a person who cannot see an
 * encrypted name may use the same name in plain text. Once the encrypted name is gone, the spelling resolves
 * to that person's name, and a run would apply its retention to that person's states.
 */
import { resolve } from 'node:path'
import { HIDDEN_PREFIX, hideName } from '@cairn/blocks'
import type { Client, Ref } from '@cairn/client'
import { writerOf } from '@cairn/client/internal'
import { BACKUP_SETTINGS, CairnError, operand, safe, toRefName } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { undefinedOn } from '../api/errors.ts'
import type { Sources } from '../files/sources.ts'
import { readBackupRecord } from './record.ts'
import { isDecrypted, isShared, statesOf } from './states.ts'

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
export async function hasEncryptedStates({ signal, ...context }: Context, name: string) {
  if ((await context.secret()) === undefined) return false
  return (await statesOf(await context.client(), name, signal)).some(isDecrypted)
}

/** Whether the user had an encrypted backup of this name, and a foreign plain name has its place. */
export async function isNameTaken(context: Context, backup: IntendedBackup): Promise<boolean> {
  const secret = await context.secret()
  if (secret === undefined || !(await isForeignPlainName(context, backup))) return false
  if (await hasEncryptedStates(context, backup.name)) return true
  const hidden = backup.encrypt === true ? await hideName(secret, toRefName(backup.name)) : undefined
  return hidden !== undefined && (await hasRecord(await context.client(), hidden, context.signal))
}

/** A plain name is the user's if it has the user's encrypted record, or this node put these paths there. */
export async function isForeignPlainName(
  { signal, ...context }: Context,
  { ref, paths = [] }: Pick<IntendedBackup, 'ref' | 'paths'>
): Promise<boolean> {
  if (ref?.root === undefined || isDecrypted(ref)) return false
  const client = await context.client()
  if (!(await isShared(client))) return false
  const { isUnreadable = false, sources = [] } = await readBackupRecord(ref.metadata, await context.secret())
  if (ref.metadata[`${BACKUP_SETTINGS}0`]?.startsWith(HIDDEN_PREFIX)) return isUnreadable
  const hasSamePaths = sources.length === 0 || sources.some((path) => paths.includes(path))
  return !hasSamePaths || writerOf(ref) !== (await client.refs.owners(signal))[0]
}

/** A removed name still has a record. Without a quorum, the name is checked when it is updated. */
async function hasRecord(client: Client, stored: string, signal: AbortSignal): Promise<boolean> {
  const ref = await client.refs.get(stored, { signal }).catch(undefinedOn('NOT_FOUND', 'TOO_FEW_REPLICAS'))
  return ref !== undefined
}

export function nameTakenError(name: string): CairnError {
  const message =
    `${safe(name)} is no longer the name of your encrypted backup, but an unencrypted name, ` +
    "which may be another person's"
  return new CairnError('BAD_REQUEST', message, {
    hint: `choose another --name. If that name is yours, remove it first: cairn rm ${operand(name)}`
  })
}
