/** Guard of the settings that a node of 0.5.0 or earlier would ignore in a read. */
import { hasDeny } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import type { BucketSettings } from '../api/buckets.ts'
import { olderReleaseAmong } from '../base/older-release.ts'

/** Such a node would report that `/KEY` does not exist, list in spite of a Deny, or fail every write. */
const FEATURES: Readonly<Record<string, (settings: BucketSettings) => boolean>> = {
  'drop leading slashes': ({ dropsLeadingSlashes }) => dropsLeadingSlashes === true,
  'have a policy with a Deny': hasDeny,
  'have default encryption': ({ defaultEncryption }) => defaultEncryption !== undefined
}

/**
 * @param versions the gossiped versions of the nodes that serve this node's buckets
 * @throws CairnError BAD_REQUEST
 */
export function checkOlderNodes(before: BucketSettings, after: BucketSettings, versions: string[]): void {
  const [added] = Object.entries(FEATURES).find(([, isOn]) => isOn(after) && !isOn(before)) ?? []
  const older = olderReleaseAmong(versions)
  if (added === undefined || older === undefined) return
  const message = `a bucket cannot ${added} until every node is upgraded, and one runs ${older}`
  throw new CairnError('BAD_REQUEST', message, { hint: 'upgrade that node, and then try again' })
}
