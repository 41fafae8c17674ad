/** The collector of a name: the one node that releases what the name no longer retains. */
import { isRefCollector, type RefRecord } from '@cairn/core'
import type { Shell } from '../shell/shell.ts'

export function isCollectorOf({ core }: Pick<Shell, 'core'>, record: RefRecord): boolean {
  return isRefCollector(core.refs.gc, core.refs.table, core, record)
}
