/** Warnings that do not change the verdict. They are shown beside it, never as a part of it. */
import type { NodeStatus } from '@cairn/client'
import { sentence, splitReason } from './verdict.ts'

type StatusFields = Pick<NodeStatus, 'verdict' | 'reason' | 'connection'>

/** Sleep is the normal state of a laptop. */
const OF_SLEEPERS = /^asleep: |cannot be read until/

/** @param isEmpty nothing is stored, and the verdict says how many nodes are missing */
export function warningsOf({ verdict, reason, connection }: StatusFields, isEmpty = false): string[] {
  const { zones, others = [] } = verdict === 'healthy' && !isEmpty ? splitReason(reason) : {}
  const warnings = others.filter((clause) => !OF_SLEEPERS.test(clause)).map(sentence)
  if (connection?.warning !== undefined) {
    const { warning, onlyRelay } = connection
    // The warning about a single relay begins with its name, whose case must stay.
    warnings.push(onlyRelay === undefined ? sentence(warning) : sentence(`the node ${warning}`))
  }
  if (zones !== undefined)
    warnings.push(`The copies are ${zones}, so one site's failure can take several of them.`)
  return warnings
}
