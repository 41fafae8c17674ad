/** Disk usage of every online node of a private network, collected by RPC. */
import { bool, struct, varint } from '@cairn/core'
import type { NodeUsage } from '../api/node.ts'
import { NO_CONTENT, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

type NodeUsageDeps = QueryDeps & Pick<Shell, 'store'>

const USAGE = {
  subject: 'node-usage',
  request: NO_CONTENT,
  response: struct({ diskBytes: varint, capacity: varint, full: bool, readOnly: bool })
}

export function serveNodeUsage(shell: NodeUsageDeps): void {
  if (shell.claimer.shared) serveQuery(shell, USAGE, () => shell.store.usage())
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
