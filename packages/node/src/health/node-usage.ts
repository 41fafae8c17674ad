/** Disk usage of every online node of a private network, collected by RPC. */
import { bool, struct, varint } from '@cairn/core'
import type { NodeUsage, UsageReport } from '../api/node.ts'
import { NO_CONTENT, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

type NodeUsageDeps = QueryDeps & Pick<Shell, 'store'>

const USAGE = {
  subject: 'node-usage',
  request: NO_CONTENT,
  response: struct({ diskBytes: varint, capacity: varint, full: bool, readOnly: bool })
}

const STORED = {
  subject: 'stored-bytes',
  request: NO_CONTENT,
  response: struct({ bytes: varint, savedBytes: varint })
}

export function serveNodeUsage(shell: NodeUsageDeps): void {
  if (!shell.claimer.shared) return
  serveQuery(shell, USAGE, () => shell.store.usage())
  serveQuery(shell, STORED, () => storedHere(shell))
}

function storedHere({ store }: NodeUsageDeps): { bytes: number; savedBytes: number } {
  const { bytes, savedBytes = 0 } = store.usage()
  return { bytes: bytes - savedBytes, savedBytes }
}

/** Leaves out the silent nodes. */
export async function storedTotals(shell: NodeUsageDeps): Promise<UsageReport['stored']> {
  const { answers } = await queryNodes(shell, STORED, {})
  const totals = { nodes: 1 + answers.size, ...storedHere(shell) }
  for (const { bytes, savedBytes } of answers.values()) {
    totals.bytes += bytes
    totals.savedBytes += savedBytes
  }
  return totals
}

/** Leaves out the silent nodes. */
export async function nodeUsages(shell: NodeUsageDeps): Promise<NodeUsage[]> {
  const { answers } = await queryNodes(shell, USAGE, {})
  const { diskBytes, capacity, full, readOnly } = shell.store.usage()
  return [
    { id: shell.id, diskBytes, capacity, full, readOnly },
    ...[...answers].map(([id, usage]) => ({ id, ...usage }))
  ]
}
