/**
 * Changing the replication factor of a running network. Every name and pin records its own factor, so each is
 * updated; later puts take the default from a network-wide name that every node reads.
 */
import { CairnError, COPIES_NAME, hasOneOwner } from '@cairn/core'
import type { Client } from './api.ts'
import type { OpenedPin, PinOptions } from './names/pins.ts'
import { undefinedIfNotFound } from './nodes/not-found.ts'

/** Failures after which the rest is not tried, because they probably have a common cause. */
const FAILURES_MAX = 10

interface Failure {
  label: string
  error: CairnError
}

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
 * in the background. It changes nothing unless every name has a quorum. A name that fails nevertheless
 * keeps its copies and does not stop the others, and the call can be repeated.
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
  if (!hasOneOwner(network)) {
    throw new CairnError('BAD_REQUEST', 'only a private network can change its replication factor', {
      hint: 'set the number of replicas on each of your own names'
    })
  }
  // A name without a quorum would stop the change halfway.
  for (const { owner, name } of (await namesToChange(client, replicas, signal)).refs)
    await undefinedIfNotFound(client.refs.get(name, { owner, latest: true, signal }))
  const text = `What is kept in this network wants ${replicas} copies of every block, unless it says more.\n`
  await client.put(text, { ref: { name: COPIES_NAME, keep: 0, replicas }, replicas, signal })

  const { refs, others } = await namesToChange(client, replicas, signal)
  async function* changes(): AsyncGenerator<{ label: string; run(): Promise<unknown> }> {
    for (const { name } of refs)
      yield { label: name, run: () => client.refs.set(name, 'same', { replicas, signal }) }
    for await (const pin of client.pins.list({ signal }))
      if (pin.replicas !== replicas)
        yield { label: pin.name ?? `${pin.root}`, run: () => changePin(client, pin, { replicas, signal }) }
  }
  let total = 0
  for await (const _ of changes()) total++
  const failures: Failure[] = []
  let changed = 0
  let done = 0
  onProgress?.({ done, of: total })
  for await (const { label, run } of changes()) {
    try {
      // What was removed since the listing needs no copies.
      if ((await undefinedIfNotFound(run())) !== undefined) changed++
    } catch (error) {
      signal?.throwIfAborted()
      if (!CairnError.is(error)) throw error
      if (failures.push({ label, error }) === FAILURES_MAX) break
    }
    total = Math.max(total, ++done)
    onProgress?.({ done, of: total })
  }
  const [first] = failures
  if (first === undefined) return { replicas, changed, others }
  const labels = failures.map(({ label }) => label).join(', ')
  throw new CairnError(
    first.error.code,
    `only ${changed} of ${total} names and pins were changed. ` +
      `It failed for ${labels}: ${first.error.message}`,
    { cause: first.error, hint: first.error.shellHint ?? 'repeat the change' }
  )
}

async function namesToChange(client: Client, replicas: number, signal: AbortSignal | undefined) {
  const owners = await client.refs.owners(signal)
  const all = (await client.refs.list({ all: true, signal })).filter((ref) => {
    return ref.root !== undefined && ref.replicas !== replicas
  })
  return {
    refs: all.filter(({ owner }) => owners.includes(owner)),
    others: all.filter(({ owner }) => !owners.includes(owner)).map(({ owner, name }) => `${owner}/${name}`)
  }
}

/** Changes only the factor: the pin may have been removed, or given another lifetime, since it was listed. */
async function changePin(client: Client, pin: OpenedPin, change: Pick<PinOptions, 'replicas' | 'signal'>) {
  const { root, hiddenAs: name = pin.name } = pin
  const label = name === undefined ? {} : { name, hide: false }
  return await client.pins.add(root, { ...change, ...label, mustExist: true })
}
