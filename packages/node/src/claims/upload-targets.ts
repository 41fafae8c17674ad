/** The refs for which a direct upload claims its blocks, and the sequences of those claims. */
import { CairnError, claimGroupName, directClaimSequence, omitUndefined, refId } from '@cairn/core'
import type { UploadTarget } from '../api/files.ts'
import type { ClaimForOptions } from '../api/node.ts'
import type { RefRecordView } from '../api/refs.ts'
import type { OpenUpload } from '../shell/direct-uploads.ts'
import type { Shell } from '../shell/shell.ts'
import type { Claimant } from '../shell/uploads.ts'
import type { DirectJournals } from './direct-journals.ts'
import { readFence } from './fences.ts'
import { backupTitleOf, pinOf } from './pin-record.ts'
import type { ClaimsState } from './state.ts'
import { uploadFor } from './trees.ts'

/** Only nodes write the network's own names. */
const RESERVED_PREFIX = '.cairn'

type TargetDeps = Pick<Shell, 'claimer' | 'crypto'>

/** Undefined if the upload needs claims of its own. @param latest see `directClaimSequence` */
export function targetOf(
  shell: TargetDeps,
  { name, replicas }: Pick<UploadTarget, 'name' | 'replicas'>,
  latest: RefRecordView | undefined
): UploadTarget | undefined {
  const sequence = directClaimSequence(latest, replicas)
  if (sequence === undefined || !shell.claimer.shared || (latest && pinOf(latest))) return undefined
  return { id: refId({ owner: shell.claimer.id, name }, shell.crypto.sha256), name, sequence, replicas }
}

/** The name and, for a backup, its claim group. Empty if the upload needs claims of its own. */
export async function targetsOfUpload(
  state: ClaimsState,
  journals: DirectJournals,
  name: string,
  options: ClaimForOptions
): Promise<UploadTarget[]> {
  const { shell } = state
  const { replicas = shell.network.replicas, backup = false } = options
  if (!shell.claimer.shared || name.startsWith(RESERVED_PREFIX)) return []
  const read = async (ref: string): Promise<UploadTarget | undefined> => {
    try {
      await fenceOtherReplicas(state, journals, { name: ref, replicas })
      const latest = await shell.refs.get(
        { owner: shell.claimer.id, name: ref },
        { latest: true, leavesLog: true }
      )
      const target = targetOf(shell, { name: ref, replicas }, latest)
      if (target === undefined || latest?.root !== undefined) return target
      return target.sequence > (await readFence(shell, target.id)) ? target : undefined
    } catch (error) {
      if (CairnError.is(error, 'TOO_FEW_REPLICAS')) return undefined // the quorum may be back for the commit
      throw error
    }
  }
  const [own, group] = await Promise.all([
    read(name),
    backup ? read(claimGroupName(backupTitleOf(name), replicas, shell.crypto.sha256)) : undefined
  ])
  return own === undefined ? [] : group === undefined ? [own] : [own, group]
}

/** At one sequence, the claims of an interrupted upload would impose their higher replication factor. */
async function fenceOtherReplicas(
  state: ClaimsState,
  journals: DirectJournals,
  { name, replicas }: Pick<UploadTarget, 'name' | 'replicas'>
): Promise<void> {
  const { claimer, crypto } = state.shell
  const id = refId({ owner: claimer.id, name }, crypto.sha256)
  for (const journal of await journals.list())
    if (journal.id === id && journal.replicas > replicas)
      await state.shell.refs.fenceUpload({ ...journal, name })
}

/** Puts blocks under the claims of these refs, on a quorum at least. They have the same replicas. */
export function putDirectly(
  { uploads, claimer }: Pick<Shell, 'uploads' | 'claimer'>,
  targets: readonly UploadTarget[],
  ...[blocks, options]: Parameters<OpenUpload['put']>
) {
  const [claim, ...otherClaims] = targets.map(({ id, sequence }): Claimant => {
    return { kind: 'ref', id, sequence, live: true, by: claimer }
  })
  const [target] = targets as [UploadTarget]
  const ack = options.ack === 'one' ? 'quorum' : options.ack
  const { replicas, minCopies } = target
  const direct = omitUndefined({ ...options, ack, replicas, minCopies, claim, otherClaims })
  return uploads.put(uploadFor(target), blocks, direct)
}
