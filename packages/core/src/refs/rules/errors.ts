/** User-facing errors of failed name operations. Each states whether the name was changed. */
import { CairnError } from '../../base/errors.ts'
import { fromRefName, refNameArgument } from './name.ts'
import type { RefRecord } from './record.ts'
import type { RefResult } from './writer.ts'

export interface QuorumCount {
  /** Voters that gossip reports as online. One that has just failed is still counted. */
  readonly online: number
  readonly voters: number
  /** Online voters that do not count, because they are catching up. */
  readonly behind?: number
  /** False if this node has no record of the name, and so cannot tell whether it exists. */
  readonly isKnown: boolean
  /** Whether the counts are those of the directory, which decides whether an unknown name exists. */
  readonly isDirectory?: boolean
  /** The name of an offline relay, without which the other voters only seem offline. */
  readonly lostRelay?: string | undefined
}

/** The error for a missing quorum. `outcome` completes the sentence, such as "nothing was changed". */
export function noQuorum(refName: string, outcome: string, count?: QuorumCount): CairnError {
  const online = count === undefined ? '' : ` (${countText(count)})`
  return new CairnError('TOO_FEW_REPLICAS', `no quorum for ${fromRefName(refName)}${online}: ${outcome}`, {
    hint: quorumHint(refName, count)
  })
}

/** Homes that have only lost their relay must not recover: each would go on with its own version. */
function quorumHint(refName: string, count: QuorumCount | undefined): string {
  if (count?.lostRelay !== undefined) {
    const replacing = 'if it is lost for good, follow "Replace a lost relay" in the manual'
    return `retry when this node reaches the relay ${count.lostRelay} again; ${replacing}`
  }
  const unknown = count?.isDirectory === true ? 'cairn recover' : 'cairn forget NODE for each of them'
  const remedy = count?.isKnown === false ? unknown : `cairn ref recover ${refNameArgument(refName)}`
  return `retry when more nodes are online; if they are lost for good, run ${remedy}`
}

function countText({ online, voters, behind, isKnown }: QuorumCount): string {
  const needed = Math.floor(voters / 2) + 1
  const text = `${online} of ${voters} voters online, ${needed} needed`
  if (behind !== undefined) return `${text}, but ${behind} cannot vote before catching up with the others`
  if (online < needed) return text
  // The voters of a new name may be whoever is online by now, and not those that were asked.
  return isKnown ? `${text}, but too few answered in time` : 'too few nodes answered in time'
}

/** The error for a failed update. `refName` is the name as records spell it; `rootText` formats a root. */
export function refFailure(
  refName: string,
  result: Exclude<RefResult, { type: 'acknowledged' }>,
  rootText: (root: Uint8Array) => string,
  count?: QuorumCount
): CairnError {
  const name = fromRefName(refName)
  const argument = refNameArgument(refName)
  const target = ({ root }: RefRecord) => (root === undefined ? 'its removal' : rootText(root))
  switch (result.type) {
    case 'conflict': {
      const descriptions = result.rivals.map(
        (one) => `${target(one)} as ${one.sequence} (${one.hash.slice(0, 12)})`
      )
      return new CairnError(
        'REF_CONFLICT',
        `concurrent updates of ${name} conflict, and none is acknowledged: ${descriptions.join(', ')}`,
        {
          hint: `cairn ref get ${argument} shows them; cairn ref set NAME CID --settle replaces them`
        }
      )
    }
    case 'moved': {
      const { best } = result
      const current = best === undefined ? 'there is none' : `it is ${best.sequence}: ${target(best)}`
      const hint = `cairn ref get ${argument} shows the current value; check it before you retry`
      return new CairnError('REF_STALE', `${name} is not what was expected: ${current}`, { hint })
    }
    case 'too-few': {
      const silent = result.silent.length === 0 ? '' : `no answer from ${result.silent.join(', ')}; `
      const outcome =
        result.record === undefined
          ? 'nothing was changed'
          : 'the outcome is unknown, and the update may still take effect'
      if (result.isOvertaken === true) {
        return new CairnError('TOO_FEW_REPLICAS', `other updates of ${name} won every vote: ${outcome}`, {
          hint: `check it with cairn ref get ${argument}, and retry when it has fewer writers`
        })
      }
      return noQuorum(refName, `${silent}${outcome}`, count)
    }
    case 'absent':
      return new CairnError('NOT_FOUND', `there is no name ${name}`, { hint: 'cairn ref ls lists all names' })
    case 'failed':
      return new CairnError('BUSY', `${name} was not updated: ${result.reason}`, { hint: 'try again' })
  }
}
