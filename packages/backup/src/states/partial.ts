/**
 * The partial state of a run that has not finished: the name `NAME@partial`, which has the files up to where
 * the run has got. It is no pin and has no date, so neither retention nor a restore takes it for a state of
 * the backup. A name, unlike a pin, claims only what each update adds.
 */
import type { Client, Ref } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { operand, safe } from '@cairn/core/internal'
import type { Context } from '../api/context.ts'
import { backupRef } from './record.ts'
import { isShared } from './states.ts'

const SUFFIX = '@partial'
/** The metadata key that distinguishes a partial state from a user's name with that suffix. */
const MARK = 'backup.partial'
/** The fields of a put's facts without its proof of copies, which only holds for the backup's own name. */
const PUT_FIELDS = 4

export const PARTIAL_METADATA = { [MARK]: '1' }

export const partialNameOf = (name: string): string => name + SUFFIX

/** The name of the backup, if this ref is a partial state. */
export function backupOfPartial({ name, root, metadata }: Ref): string | undefined {
  const isPartial = root !== undefined && MARK in metadata && name.endsWith(SUFFIX)
  return isPartial ? name.slice(0, -SUFFIX.length) : undefined
}

/** `docs` for `docs@partial/letters`. */
export function backupOfPartialPath(text: string): string | undefined {
  const end = `${text}/`.indexOf(`${SUFFIX}/`)
  return end > 0 ? text.slice(0, end) : undefined
}

/** The ref with the name of a partial state, whatever it is. A name may be too long for the suffix. */
function refNamedPartial(client: Client, name: string, signal: AbortSignal): Promise<Ref | undefined> {
  return backupRef(client, partialNameOf(name), signal).catch((error: unknown) => {
    if (!CairnError.is(error, 'BAD_NAME')) throw error
    return undefined
  })
}

export async function partialOf(client: Client, name: string, signal: AbortSignal): Promise<Ref | undefined> {
  const ref = await refNamedPartial(client, name, signal)
  return ref !== undefined && backupOfPartial(ref) !== undefined ? ref : undefined
}

/** A tree that is stored, with the metadata that the backup's name would have got for it. */
export interface PartialTree {
  root: NonNullable<Ref['root']>
  metadata: Ref['metadata']
  isEncrypted: boolean
  replicas: number | undefined
}

/** @throws CairnError BAD_NAME if a user has that name; TOO_FEW_REPLICAS */
export async function savePartial(
  client: Client,
  name: string,
  { root, metadata: { put, digests }, isEncrypted, replicas }: PartialTree,
  signal: AbortSignal
): Promise<void> {
  const before = await refNamedPartial(client, name, signal)
  if (before?.root !== undefined && backupOfPartial(before) === undefined)
    throw new CairnError('BAD_NAME', `the name ${safe(before.name)} is in use`)
  const [record] = isEncrypted ? [] : (digests?.split(' ') ?? [])
  const metadata = {
    ...PARTIAL_METADATA,
    ...(put && { put: put.split(' ').slice(0, PUT_FIELDS).join(' ') }),
    ...(record && { digests: record })
  }
  const terms = { hide: isEncrypted, keep: 0, ...(replicas !== undefined && { replicas }) }
  await client.refs.set(partialNameOf(name), root, { ...terms, metadata, signal })
}

export async function removePartial(client: Client, name: string, signal: AbortSignal): Promise<void> {
  await client.refs.rm(partialNameOf(name), { signal }).catch((error: unknown) => {
    if (!CairnError.is(error, 'NOT_FOUND')) throw error // a simultaneous run has removed it
  })
}

/** In a private network, a plain partial state beside an encrypted backup may be another person's. */
export async function removeObsoletePartial(
  context: Context,
  name: string,
  isEncrypted: boolean
): Promise<void> {
  const { reporter, signal } = context
  try {
    const client = await context.client()
    const partial = await partialOf(client, name, signal)
    if (partial === undefined) return
    if (isEncrypted && partial.hiddenAs === undefined && (await isShared(client))) return
    await removePartial(client, name, signal)
  } catch (error) {
    if (!CairnError.is(error)) throw error
    reporter.warn(
      `the next run removes the partial state, because this one could not: ${safe(error.message)}`
    )
  }
}

export const partialText = (name: string): string =>
  `a run of ${safe(name)} has not finished. The next run continues it.\n` +
  `  To restore its files so far: cairn restore --target PATH ${operand(partialNameOf(name))}`
