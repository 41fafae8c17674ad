/** The network's minimum number of copies (`core/src/transfer/min-copies.ts`), and its refusals. */
import { CairnError, copyShortage, isFullEverywhere, minimumCopies, storingNodeCount } from '@cairn/core'
import type { Shell } from '../shell/shell.ts'

export type MinCopiesDeps = Pick<Shell, 'core' | 'minCopies'>

const LOWER = 'to accept writes with a single copy: cairn network set min-copies 1'

export function minimumOf({ core, minCopies }: MinCopiesDeps, replicas: number): number {
  return minimumCopies(minCopies.value().copies, replicas, storingNodeCount(core))
}

/** The refusal of a write that needs its minimum. Undefined if it can get that, or if no node has space. */
export function shortageError(shell: MinCopiesDeps, replicas: number): CairnError | undefined {
  const { holders } = shell.core
  const [minimum, storing] = [minimumOf(shell, replicas), storingNodeCount(shell.core)]
  const shortage = copyShortage(holders, minimum, storing)
  if (shortage === undefined || isFullEverywhere(holders)) return undefined
  const { cause, writable, full } = shortage
  const need = `a write needs ${minimum} copies`
  const nodes = (count: number) => `${count} of ${storing} storing nodes ${count === 1 ? 'is' : 'are'}`
  if (cause === 'space') {
    return new CairnError('FULL', `not enough free space: ${need}, and ${nodes(full)} full`, {
      hint: `delete objects and empty the trash (cairn trash purge --all), or add capacity; ${LOWER}`
    })
  }
  const state = full > 0 ? 'online with free space' : 'online'
  return new CairnError('TOO_FEW_REPLICAS', `${need}, and only ${nodes(writable)} ${state}`, {
    hint: `start an offline node (cairn peers), add a node, or remove lost ones (cairn forget NODE); ${LOWER}`
  })
}
