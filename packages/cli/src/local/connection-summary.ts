/** The line in which `join -d` says how the node is connected. In the foreground, it is logged later. */
import type { CairnNode } from '@cairn/node'
import { safe } from '../output/format.ts'
import { isLoopbackOnly } from '../session/addresses.ts'
import { until } from './processes.ts'

/** The first check by other nodes begins after three seconds, and a router lets it time out, ms. */
const CHECK_MS = 12_000

export async function connectionSummary(
  node: Pick<CairnNode, 'addresses' | 'connection'>
): Promise<string[]> {
  if (isLoopbackOnly(node.addresses())) return []
  const isSettled = () => ['direct', 'relayed'].includes(node.connection().type) || undefined
  const later = (await until(isSettled, { limitMs: CHECK_MS })) ? '' : '; see cairn status in a minute'
  return [`  link       ${safe(node.connection().message)}${later}`]
}
