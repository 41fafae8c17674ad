/** Distinction between data that a recovery has found lost and data that is only unavailable. */
import type { Client, Ref, Safety } from '@cairn/client'
import { CairnError, fieldKey, isUnreadable, safe, sleepingBlockOf } from '@cairn/core'

type Root = NonNullable<Ref['root']>

const flaggedRefs = (client: Client, signal: AbortSignal) =>
  client.refs.list({ trusted: true, pins: true, metadataKey: fieldKey('damage'), signal })

/** The status of a public network, where data can expire. Elsewhere listings do without that survey. */
export async function leaseStatus(client: Client): Promise<Safety | undefined> {
  return (await client.node()).network.rules && (await client.status())
}

/** Returns a test for roots that the status reports, or that are flagged and still lack blocks. */
export async function lostRootTest(client: Client, signal: AbortSignal, status: Safety | undefined) {
  const flagged = await flaggedRefs(client, signal)
  const reported = new Set(status?.lostRoots)
  return async (root: Root): Promise<boolean> =>
    reported.has(`${root}`) ||
    (flagged.some((ref) => ref.root?.equals(root)) &&
      (await client.status(`${root}`, { signal })).verdict === 'lost')
}

/**
 * Returns an error handler for reads of `typed`. It reports an unreadable block as DATA_LOST if the name or
 * pin is flagged and no node is offline.
 */
export function asDataLost(typed: string, client: Client, signal: AbortSignal) {
  const isTyped = (label: string) => typed === label || [...'/@'].some((end) => typed.startsWith(label + end))
  const check = async (): Promise<boolean> => {
    const refs = await flaggedRefs(client, signal)
    const labels = refs.flatMap(({ name, root }) => [name, `${root}`])
    if (
      labels.length === 0 ||
      (await client.peers()).some(({ state }) => state === 'dead' || state === 'suspect')
    )
      return false
    if (labels.some(isTyped)) return true
    for (const cid of refs.flatMap(({ root }) => root ?? []))
      for await (const { name } of client.pins.list({ cid, signal }))
        if (name !== undefined && isTyped(name.replace(/\/$/, ''))) return true
    return false
  }
  let isFlagged: Promise<boolean> | undefined
  return async (cause: unknown): Promise<never> => {
    if (!isUnreadable(cause) || cause.code === 'DATA_LOST' || sleepingBlockOf(cause)) throw cause
    // A share link or a restricted token cannot check, and the first error is then the one to report.
    isFlagged ??= check().catch(() => false)
    if (!(await isFlagged)) throw cause
    throw new CairnError('DATA_LOST', `data of ${safe(typed)} was lost with the nodes that stored it`, {
      hint: 'use an earlier state or another copy; cairn recover --yes lists what is lost',
      cause
    })
  }
}
