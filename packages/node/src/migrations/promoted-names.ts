/**
 * Names that a promotion of version 0.6.0 gave to the key of its node. In a private network no other node can
 * update or remove them, so that node hands them over to the network's key. If the network has other content
 * under the name, both stay, and the status reports the split (`health/duplicate-names.ts`).
 */
import { bestRef, CairnError, encodeFields, fromRefName, type RefRecord } from '@cairn/core'
import type { RefView } from '../api/refs.ts'
import { asCairnError } from '../base/errors.ts'
import { runPeriodically } from '../base/periodic.ts'
import { rootsOf, rootsOfView } from '../claims/trees.ts'
import { promotedNames } from '../health/duplicate-names.ts'
import type { Shell } from '../shell/shell.ts'

type HandoverDeps = Pick<Shell, 'id' | 'claimer' | 'core' | 'crypto' | 'refs' | 'log'>

/** Interval between attempts, ms. A handover waits for a quorum, or for the user to end a split. */
const RETRY_MS = 5_000

/** Returns the function that stops it. */
export function startPromotedNameHandover(shell: HandoverDeps): () => void {
  const handOverAll = async (): Promise<void> => {
    const records = promotedNames(shell)
    if (records.length === 0) stop()
    for (const record of records) {
      await handOver(shell, record).catch((error: unknown) => {
        if (!CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error // it is repeated until there is a quorum
      })
    }
  }
  const stop = runPeriodically(RETRY_MS, handOverAll, (error) =>
    shell.log('warn', `cannot hand a promoted name over to the network: ${asCairnError(error).message}`)
  )
  return stop
}

/** The network's name is committed first, so a crash leaves two equal names, and the next run removes one. */
async function handOver(shell: HandoverDeps, { id, owner, name }: RefRecord): Promise<void> {
  const { claimer, core, refs } = shell
  await refs.get({ owner, name }, { latest: true })
  const own = bestRef(core.refs, id)
  if (own?.root === undefined) return
  const shared = await refs.get({ owner: claimer.id, name }, { latest: true })
  if (shared?.root === undefined)
    await refs.set(name, { root: 'same', recover: true }, claimer, { promoted: own })
  else if (!retainsAllOf(shared, own)) return
  // The network's name has the same root, and so all versions and locks of a bucket.
  const metadata = encodeFields({ isHandedOver: true })
  await refs.set(name, { root: undefined, ifSequence: own.sequence, metadata }, shell, { bucket: true })
  shell.log(
    'info',
    `the promoted name ${fromRefName(name)} now belongs to the network, so any node can update it`
  )
}

function retainsAllOf(shared: RefView, own: RefRecord): boolean {
  const [retained, needed] = [rootsOfView(shared).map(String), rootsOf(own).map(String)]
  const isSameState = retained[0] === needed[0] && shared.lifetimeMs === own.lifetimeMs
  return isSameState && needed.every((root) => retained.includes(root))
}
