/**
 * Guard of removals in a private network, where any node may remove anything. What this machine cannot
 * decrypt is probably another person's, so removing it needs `--force`.
 */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import type { Client, Pin } from '@cairn/client'
import { CairnError, isUnreadable } from '@cairn/core'
import { Option } from 'commander'
import { safe } from '../output/format.ts'
import type { Session } from '../session/session.ts'

export const forceOption = (): Option => new Option('--force', 'also remove what this machine cannot decrypt')

type Labelled = { name?: string | undefined; hiddenAs?: string | undefined }

export const isHidden = ({ name }: Labelled): boolean => name?.startsWith(HIDDEN_PREFIX) === true

/**
 * @param target the root, and the name or pins that would be removed
 * @throws CairnError WRONG_SECRET if this machine cannot decrypt it, unless `force` is set
 */
export async function checkUnlocked(
  { signal }: Session,
  client: Client,
  { what, root, labels }: { what: string; root: Pin['root']; labels: readonly Labelled[] },
  force = false
): Promise<void> {
  if (force || labels.length === 0 || (await client.node()).network.owner === undefined) return
  // The root of a link has a key of its own, so its label decides.
  const isOwn = labels.every(({ hiddenAs }) => hiddenAs !== undefined)
  if (isOwn || !(labels.some(isHidden) || (await needsOtherKey(client, root, signal)))) return
  const message = `nothing was removed: this machine cannot decrypt ${safe(what)}`
  throw new CairnError('WRONG_SECRET', message, {
    hint: "it may be another person's. If it is yours: cairn key recover\nto remove it anyway, add --force"
  })
}

/** Lost content must stay removable. */
async function needsOtherKey(client: Client, root: Pin['root'], signal: AbortSignal): Promise<boolean> {
  try {
    await client.getBlock(root, { signal, decrypt: true })
    return false
  } catch (error) {
    if (CairnError.is(error, 'WRONG_SECRET')) return true
    if (isUnreadable(error) || CairnError.is(error, 'BAD_DAG')) return false
    throw error
  }
}
