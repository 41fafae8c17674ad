/**
 * The last step of a recovery: a name of which nothing can be read is set back to its newest earlier state.
 * The client does that, because only it can read encrypted folders, and sign with the user's own key.
 */

import { parseCid, stat } from '@cairn/blocks'
import type { Client, Damage } from '@cairn/client'
import { digestsFor, rootsKept } from '@cairn/client/internal'
import { CairnError, isUnreadable, setBackOf, withFields, withoutFields } from '@cairn/core'
import { blocksOf, find } from '../states/dag.ts'
import { backupRef } from '../states/record.ts'
import { statesOf } from '../states/states.ts'

export interface FallbackJob {
  readonly client: Client
  readonly signal: AbortSignal
}

/** The newest earlier state of a name whose latest is lost. */
export interface Fallback {
  /** The title of a backup's state, or else a CID. */
  readonly state: string
  /** Whether the name has it again. A name cannot be set to a state that lacks files. */
  readonly isSet: boolean
}

/** Whether the top folder or file is unreadable. Without the key, for example, that cannot be told. */
export async function isTopLost({ client, signal }: FallbackJob, where: string): Promise<boolean> {
  try {
    await stat((await find(where, client, signal)).cid, blocksOf(client, signal))
    return false
  } catch (error) {
    if (!CairnError.is(error)) throw error
    return isUnreadable(error)
  }
}

/** Undefined if the latest state can be read, as that of a salvaged bucket can, or if no earlier one can. */
export async function fallBack(
  job: FallbackJob,
  name: string,
  damage: Damage,
  options: Parameters<Client['admin']['salvage']>[1]
): Promise<Fallback | undefined> {
  const { client, signal } = job
  const now = await backupRef(client, name, signal)
  if (now?.root === undefined || !(await isTopLost(job, `${now.root}`))) return undefined
  const earlier = await earlierState(job, name, damage)
  if (earlier === undefined) return undefined
  const { root, state } = earlier
  // The digests of a state that the name does not keep have been released.
  const withoutDigests = withoutFields(now.metadata, 'digests')
  const isKept = rootsKept(now).some((one) => one.equals(root))
  const inherited = isKept ? (digestsFor(now, root).metadata ?? now.metadata) : withoutDigests
  const setBack = setBackOf({ epoch: now.epoch, root: now.root.bytes })
  const metadata = now.epoch > 0 ? withFields(inherited, { setBack }) : inherited
  const set = await client.refs
    .set(name, root, { ifSequence: now.sequence, metadata, signal })
    .catch((error: unknown) => {
      if (!isUnreadable(error)) throw error
    })
  // This removes the name's damage flag, unless it retains the lost state as an earlier one.
  if (set !== undefined) await client.admin.salvage(set, { ...options, signal })
  return { state, isSet: set !== undefined }
}

/** The states of a backup are pins, which its name need not retain. */
async function earlierState(job: FallbackJob, name: string, { earlier }: Damage) {
  if (earlier !== undefined) return { root: parseCid(earlier.root), state: earlier.root }
  for (const { root, name: state } of await statesOf(job.client, name, job.signal))
    if (!(await isTopLost(job, `${root}`))) return { root, state }
  return undefined
}
