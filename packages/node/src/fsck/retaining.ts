/** The listing of the records that retain blocks, for the mark and for the walk of all names. */
import { CairnError, type PeerId, type RefRecord } from '@cairn/core'
import { titleOf } from '../health/name-status.ts'
import { hasOpenLog } from '../names/log-marks.ts'
import type { Shell } from '../shell/shell.ts'
import { type NamesDeps, readName } from './names.ts'

export type RetainingDeps = NamesDeps & Pick<Shell, 'claimer'>

/** Buckets whose logs are folded at a time. */
const LOGS_AT_ONCE = 16

export interface Retaining {
  /** The latest record of each name, pin, trash entry and claim group that has a root and has not expired. */
  readonly records: RefRecord[]
  /** The nodes that have listed all their records. */
  readonly responders: readonly PeerId[]
  /** For each bucket whose latest objects are missing from its record: a message with the cause. */
  readonly unfolded: string[]
}

/** The latest objects of a bucket are only in its log, so this folds them into its root. */
export async function listRetaining(
  shell: RetainingDeps,
  isWanted: (record: RefRecord) => boolean = () => true
): Promise<Retaining> {
  const { records: listed, responders } = await shell.refs.records()
  const unfolded: string[] = []
  const fold = async (record: RefRecord): Promise<RefRecord> => {
    try {
      await shell.refs.get(record, { latest: true })
      return (await readName(shell, record)).record
    } catch (error) {
      if (!CairnError.is(error)) throw error
      unfolded.push(`the latest writes to ${titleOf(record.name)} could not be read: ${error.message}`)
      return record
    }
  }
  const retaining = listed.filter((record) => record.root !== undefined && isWanted(record))
  const byLog = Map.groupBy(retaining, (record) => hasOpenLog({ shell: () => shell }, record))
  const records = byLog.get(false) ?? []
  for (const logged = byLog.get(true) ?? []; logged.length > 0; )
    records.push(...(await Promise.all(logged.splice(0, LOGS_AT_ONCE).map(fold))))
  return { records, responders, unfolded }
}
