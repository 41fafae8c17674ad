/**
 * The partial state of a run that has not finished: the name `NAME@partial`, which has the files up to where
 * the run has got. It is no pin and has no date, so neither retention nor a restore takes it for a state of
 * the backup. A name, unlike a pin, claims only what each update adds.
 */
import type { Client, Ref } from '@cairn/client'
import { CairnError, facetsOf, omitUndefined, operand, safe, withFields } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { PARTIAL, removeSideName, sideNamesOf } from './side-names.ts'
import { statesOf } from './states.ts'

const { suffix: SUFFIX, flag: FLAG } = PARTIAL

export const partialNameOf = (name: string): string => name + SUFFIX

/** The name of the backup, if this ref is a partial state. */
export function backupOfPartial({ name, root, metadata }: Ref): string | undefined {
  const isPartial = root !== undefined && FLAG in metadata && name.endsWith(SUFFIX)
  return isPartial ? name.slice(0, -SUFFIX.length) : undefined
}

/** `docs` for `docs@partial/letters`. */
export function backupOfPartialPath(text: string): string | undefined {
  const end = `${text}/`.indexOf(`${SUFFIX}/`)
  return end > 0 ? text.slice(0, end) : undefined
}

export async function partialOf(client: Client, name: string, signal: AbortSignal): Promise<Ref | undefined> {
  return (await sideNamesOf(client, { name, isEncrypted: false }, PARTIAL, signal)).own[0]
}

/** A tree that is stored, with the metadata that the backup's name would have got for it. */
export interface PartialTree {
  root: NonNullable<Ref['root']>
  metadata: Ref['metadata']
  isEncrypted: boolean
  replicas: number | undefined
  /** The root that the partial state must still have. */
  replaces?: Ref['root']
}

/** @throws CairnError BAD_NAME if a user or another person's backup has that name; TOO_FEW_REPLICAS */
export async function savePartial(
  client: Client,
  name: string,
  { root, metadata: ofBackup, isEncrypted, replicas, replaces }: PartialTree,
  signal: AbortSignal
): Promise<void> {
  const { own, foreign, unrelated } = await sideNamesOf(client, { name, isEncrypted }, PARTIAL, signal)
  if (own.length === 0 && foreign.length + unrelated.length > 0)
    throw new CairnError('BAD_NAME', `the name ${safe(partialNameOf(name))} is in use`)
  const { put, digests = [] } = facetsOf(ofBackup)
  const [record] = isEncrypted ? [] : digests
  // The proof of copies only holds for the backup's own name.
  const fields = {
    put: put && { ...put, proof: undefined },
    digests: record === undefined ? undefined : [record]
  }
  const metadata = withFields({ [FLAG]: '1' }, fields)
  const terms = { hide: isEncrypted, keep: 0, ...omitUndefined({ replicas, ifMatch: replaces?.toString() }) }
  await client.refs.set(partialNameOf(name), root, { ...terms, metadata, signal })
}

/** Call it once a run has finished. */
export async function removeObsoletePartial(
  context: Context,
  name: string,
  isEncrypted: boolean
): Promise<void> {
  const { reporter, signal } = context
  try {
    const client = await context.client()
    const { own, foreign } = await sideNamesOf(client, { name, isEncrypted }, PARTIAL, signal)
    for (const partial of own) await removeSideName(client, partial, signal)
    if (foreign.length > 0) reporter.warn(foreignPartialText(name))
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

export const foreignPartialText = (name: string): string =>
  `the unencrypted partial state ${safe(partialNameOf(name))} stays, because it may be another person's.\n` +
  `  If it is yours, remove it: cairn rm ${operand(partialNameOf(name))} --permanent`

/** The states that a backup keeps without its name. Other names have none. */
export async function remainsOfBackup(
  client: Client,
  name: string,
  signal: AbortSignal
): Promise<{ states: number; hasPartial: boolean }> {
  const [states, partial] = await Promise.all([
    statesOf(client, name, signal),
    partialOf(client, name, signal)
  ])
  return { states: states.length, hasPartial: partial !== undefined }
}
