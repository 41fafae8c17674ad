/** The earlier states that a damaged name can fall back to. */
import { isDamagedFile } from '@cairn/blocks'
import { bestRef, refId } from '@cairn/core'
import { CID } from 'multiformats/cid'
import type { LossScan } from '../names/loss-scan.ts'
import type { RefName } from '../shell/reads.ts'
import type { Shell } from '../shell/shell.ts'

export interface EarlierState {
  readonly root: CID
  readonly sequence: number
}

/** Those that the name still claims, newest first. Call it after reading the name. */
export async function earlierStatesOf(
  { core, crypto, claims }: Pick<Shell, 'core' | 'crypto' | 'claims'>,
  ref: RefName & { root: CID }
): Promise<EarlierState[]> {
  const record = bestRef(core.refs, refId(ref, crypto.sha256))
  const states = record === undefined ? [] : await claims.claimedStates(record)
  return states
    .map(({ root, sequence }) => ({ root: CID.decode(root), sequence }))
    .filter(({ root }) => !root.equals(ref.root))
}

interface Search {
  readonly shell: Pick<Shell, 'reads'>
  readonly scan: LossScan
  readonly states: readonly EarlierState[]
}

/**
 * The newest complete state, if the latest is not. A fallback lacks the files that were deleted after it, so
 * where nothing of the latest state can be read, any state with a root is better.
 */
export async function readableState(
  { shell, scan, states }: Search,
  latest: CID
): Promise<EarlierState | undefined> {
  const remains = { getBlock: (cid: CID) => shell.reads.get(cid), isLost: scan.isLost }
  if (states.length === 0 || !(await isDamagedFile(remains, latest))) return undefined
  for (const state of states) {
    await scan.addOthers([state.root])
    if (!(await isDamagedFile(remains, state.root))) return state
  }
  return scan.isLost(latest) ? states.find(({ root }) => !scan.isLost(root)) : undefined
}
