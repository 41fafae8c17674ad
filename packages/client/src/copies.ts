/**
 * Changing the replication factor of a running network. Every name and pin records its own factor, so each is
 * updated; later puts take the default from a network-wide name that every node reads.
 */
import { CairnError, COPIES_NAME } from '@cairn/core'
import type { Client } from './api.ts'

export interface CopiesProgress {
  done: number
  of: number
}

export interface CopiesChanged {
  replicas: number
  /** Number of names and pins that now have the new factor. */
  changed: number
  /** Names that could not be changed, because another key owns them. */
  others: string[]
}

/**
 * Sets the replication factor of everything that the network's key owns. Replicas are then added or trimmed
 * in the background. Idempotent, so it can be repeated after a failure.
 * @throws TOO_FEW_REPLICAS, REF_CONFLICT
 */
export async function changeCopies(
  client: Client,
  replicas: number,
  {
    signal,
    onProgress
  }: { signal?: AbortSignal | undefined; onProgress?: (now: CopiesProgress) => void } = {}
): Promise<CopiesChanged> {
  const { network } = await client.node()
  if (network.open) {
    throw new CairnError('BAD_REQUEST', 'the replication factor of an open network cannot be changed', {
      hint: 'set the number of replicas on each of your own names'
    })
  }
  const text = `What is kept in this network wants ${replicas} copies of every block, unless it says more.\n`
  await client.put(text, { ref: { name: COPIES_NAME, keep: 0, replicas }, replicas, signal })

  const own = new Set((await client.refs.list({ signal })).map(({ owner, name }) => `${owner}/${name}`))
  const all = (await client.refs.list({ all: true, signal })).filter((ref) => {
    return ref.root !== undefined && ref.replicas !== replicas
  })
  const refs = all.filter(({ owner, name }) => own.has(`${owner}/${name}`))
  const pins = (await client.pins.list({ signal })).filter((pin) => pin.replicas !== replicas)
  const total = refs.length + pins.length
  let done = 0
  const report = (): void => onProgress?.({ done, of: total })
  report()
  for (const { name } of refs) {
    await client.refs.set(name, 'same', { replicas, signal })
    done++
    report()
  }
  for (const { root, name: shown, hiddenAs: name = shown, lifetimeMs } of pins) {
    const as = name === undefined ? {} : { name, hide: false }
    await client.pins.add(root, { replicas, lifetimeMs, ...as, signal })
    done++
    report()
  }
  const others = all.filter((ref) => !refs.includes(ref)).map(({ owner, name }) => `${owner}/${name}`)
  return { replicas, changed: done, others }
}
