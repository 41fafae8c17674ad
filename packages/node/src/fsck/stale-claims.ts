/**
 * Periodic check for stale claims: live claims on deleted blocks, whose nodes never got the tombstones. One
 * node of a private network runs the consistency check, and ends the claims that `isStaleClaim` selects.
 */
import { join } from 'node:path'
import { counted, isOnline, members } from '@cairn/core'
import { haveAllAttended, isStaleClaim, offersSpace } from '@cairn/core/internal'
import { asCairnError } from '../base/errors.ts'
import { runPeriodically } from '../base/periodic.ts'
import { otherNodes } from '../blocks/lost-blocks.ts'
import { readTime, writeTime } from '../home/time-file.ts'
import type { Shell } from '../shell/shell.ts'
import { createFsck, type FsckDeps } from './fsck.ts'

type StaleClaimsDeps = FsckDeps & Pick<Shell, 'during' | 'log'>

/** Holds the time of the last check, or at which this node first became responsible. */
const FILE = 'claims-checked'

/** Returns the function that stops the checks. */
export function startStaleClaimChecks(shell: StaleClaimsDeps): () => void {
  const { checkClaimsMs, collectedTellMs: pollMs } = shell.core.config
  const path = join(shell.home.path, FILE)
  let checkedMs: number | undefined
  const checkIfDue = async (): Promise<void> => {
    if (!isResponsible(shell)) return
    checkedMs ??= await readTime(path)
    const isFirst = checkedMs === undefined
    if (checkedMs !== undefined && Math.abs(Date.now() - checkedMs) < checkClaimsMs) return
    checkedMs = Date.now() // a check that fails is not repeated at once
    if (!isFirst) await endStaleClaims(shell)
    await shell.during(writeTime(path, checkedMs))
  }
  return runPeriodically(
    pollMs,
    checkIfDue, // not within `during`: the check waits for all such work to end
    (error) => shell.log('warn', `could not check for stale claims: ${asCairnError(error).message}`)
  )
}

/** Whether all nodes are online and have caught up, and this is the storing node with the lowest id. */
function isResponsible({ id, core }: StaleClaimsDeps): boolean {
  if (!haveAllAttended(core, core.steppedMs) || otherNodes({ id, core }).offline.length > 0) return false
  const storing = members(core.membership).filter((member) => isOnline(member.state) && offersSpace(member))
  return storing.map((member) => member.id).sort()[0] === id
}

/** The check is a separate one, so that `cairn fsck` is not refused as already running meanwhile. */
async function endStaleClaims(shell: StaleClaimsDeps): Promise<void> {
  const { repaired, leaked, unclaimed, unverified } = await createFsck(shell)({
    repair: true,
    mayEnd: isStaleClaim
  })
  if (repaired > 0) {
    const found = `${counted(leaked, 'claim')} on deleted data and ${counted(unclaimed, 'unclaimed block')}`
    shell.log('info', `the periodic check found ${found}, and repaired ${repaired}`)
  }
  if (unverified > 0)
    shell.log('warn', `the periodic check could not verify ${counted(unverified, 'finding')}: run cairn fsck`)
}
