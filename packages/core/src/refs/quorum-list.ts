/**
 * Completeness of a listing. It has every name if a majority of the registrars answered. It is current on a
 * name if a majority of the name's voters answered, and none knows a proposal that would create or remove it.
 */
import type { PeerId } from '../base/block.ts'
import { isDirectoryUnknown, isRosterInForce } from './directory.ts'
import { directoryRecord } from './learners.ts'
import { hasMajorities, isListed, registrarGroups } from './rules/directory.ts'
import type { RefRecord } from './rules/record.ts'
import type { Refs } from './state.ts'

/** Whether these nodes together know every name. This node's directory record must be the latest. */
export function knowEveryName(refs: Refs, responders: ReadonlySet<PeerId>): boolean {
  if (refs.roster === undefined) return true
  const directory = directoryRecord(refs.table)
  const registrars = directory === undefined ? [] : registrarGroups(directory)
  const roster = isRosterInForce(refs) ? [[...refs.roster.nodes.keys()]] : []
  return (
    !isDirectoryUnknown(refs) && hasMajorities([...registrars, ...roster], (peer) => responders.has(peer))
  )
}

/** Whether voters outside these nodes may have committed a later record of the name. */
export function mayBeSuperseded(record: RefRecord, responders: ReadonlySet<PeerId>): boolean {
  return isListed(record) && !hasMajorities([record.electorate], (peer) => responders.has(peer))
}
