/** Warnings that do not change the verdict. They are shown beside it, never as a part of it. */
import type { NodeStatus } from '@cairn/client'
import { sentence, splitReason } from './verdict.ts'

export interface Warning {
  text: string
  /** It concerns how the network is built, and may last for years, so only the Nodes section shows it. */
  isAdvice?: boolean
}

type StatusFields = Pick<NodeStatus, 'verdict' | 'reason' | 'connection' | 'clockProblem'>

/** @param isEmpty nothing is stored, and the verdict says how many nodes are missing */
export function warningsOf(
  { verdict, reason, connection, clockProblem }: StatusFields,
  isEmpty = false
): Warning[] {
  const { zones, others = [] } = verdict === 'healthy' && !isEmpty ? splitReason(reason) : {}
  const warnings: Warning[] = others.map((clause) => ({ text: sentence(clause) }))
  if (clockProblem)
    warnings.push({ text: `${sentence(clockProblem.message)} ${sentence(clockProblem.hint)}` })
  if (connection?.warning !== undefined) {
    const { warning, onlyRelay } = connection
    // The warning about a single relay begins with its name, whose case must stay.
    warnings.push(
      onlyRelay === undefined ? { text: sentence(warning) } : { text: `The node ${warning}.`, isAdvice: true }
    )
  }
  if (zones !== undefined)
    warnings.push({
      text: `The copies are ${zones}, so one site's failure can take several of them.`,
      isAdvice: true
    })
  return warnings
}
