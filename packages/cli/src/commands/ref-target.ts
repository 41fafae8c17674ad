/**
 * The target of `cairn ref set`. A root that was read from the name itself is never written back
 * unconditionally, because that would undo the writes since the read.
 */
import type { Client, Meant } from '@cairn/client'
import { CairnError } from '@cairn/core'

export interface RefTarget {
  root: Meant['root'] | 'same'
  /** The name's root, if the target is a path below it. The update must fail if that has changed. */
  derivedFrom?: Meant['root']
}

export async function targetOf(
  client: Client,
  name: string,
  what: string,
  signal: AbortSignal
): Promise<RefTarget> {
  // An expired name does not resolve, but can be renewed.
  if (what === name && (await ownerOf(client, name, signal)) !== undefined) return { root: 'same' }
  const { ref, root, sequence, path } = await client.content.resolve(what, { signal })
  const typed = name.normalize('NFC')
  const isItself =
    sequence === undefined &&
    ref?.name.normalize('NFC') === typed &&
    ref.owner === (await ownerOf(client, name, signal))
  if (isItself && path.length === 0) return { root: 'same' }
  return { root: await client.content.locate(what, { signal }), ...(isItself && { derivedFrom: root }) }
}

/** The owner of the name that an update would change. Undefined if the update would create it. */
async function ownerOf({ refs }: Client, name: string, signal: AbortSignal): Promise<string | undefined> {
  try {
    const { root, owner } = await refs.get(name, { signal })
    return root !== undefined && (await refs.owners(signal)).includes(owner) ? owner : undefined
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return undefined
    throw error
  }
}
