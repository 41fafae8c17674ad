/** The listing of names that is confirmed by quorums. */
import {
  CairnError,
  DIRECTORY_NAME,
  directoryPhase,
  isPeerOnline,
  knowEveryName,
  mayBeSuperseded,
  type PeerId,
  type RefAction,
  type RefRecord,
  readRef
} from '@cairn/core'
import type { RefRecordView } from '../api/refs.ts'
import type { Shell } from '../shell/shell.ts'
import { recordView } from './ref-views.ts'

type ListingDeps = Pick<Shell, 'network' | 'crypto' | 'claimer' | 'core' | 'nameOf'> & {
  refs: Pick<Shell['refs'], 'get'>
}
type Listed = RefAction & { type: 'refs-listed' }

/** Concurrent quorum reads of one listing. */
const READS_MAX = 16

/** Includes every creation and removal that was acknowledged before the call. @throws TOO_FEW_REPLICAS */
export async function latestNames(
  shell: ListingDeps,
  list: (currentOnly: boolean) => Promise<Listed>
): Promise<RefRecordView[]> {
  const { refs, holders } = shell.core
  const latest = (owner: PeerId, name: string) => shell.refs.get({ owner, name }, { latest: true })
  const phase = directoryPhase(refs, holders)
  if (phase === 'no-quorum' || phase === 'unknown') throw incomplete()
  if (phase !== 'absent') {
    await latest(shell.claimer.id, DIRECTORY_NAME).catch((cause: unknown) => {
      throw CairnError.is(cause, 'TOO_FEW_REPLICAS') ? incomplete(cause) : cause
    })
  }
  // A removal names the voters that may have created the name again. That matters only if one is absent.
  const roster = [...(refs.roster?.nodes.keys() ?? [])]
  const isAllOnline = roster.length > 0 && roster.every((peer) => isPeerOnline(holders, peer))
  let listed = await list(isAllOnline)
  if (isAllOnline && !roster.every((peer) => listed.responders.includes(peer))) listed = await list(false)
  const responders = new Set(listed.responders)
  if (!knowEveryName(refs, responders)) throw incomplete()
  const records = recordsIn(shell, listed)
  const views = new Map<string, RefRecordView | undefined>(
    records.map((one) => [one.id, recordView(shell, one)])
  )
  const unsure = [
    ...listed.pending,
    ...records.filter((record) => mayBeSuperseded(record, responders))
  ].values()
  const readNext = async (): Promise<void> => {
    for (const { id, owner, name } of unsure) views.set(id, await latest(owner, name))
  }
  await Promise.all(Array.from({ length: READS_MAX }, readNext))
  return sorted([...views.values()].filter((view) => view !== undefined))
}

/** The listed records, including those of removed names. */
export function recordsIn(
  { network, crypto }: Pick<Shell, 'network' | 'crypto'>,
  { records }: Listed
): RefRecord[] {
  const verified = { ...crypto, verify: () => true } // the core lists only verified records
  return records.map(({ bytes, record }) => record ?? readRef(bytes, network.id, verified))
}

export function sorted(views: readonly RefRecordView[]): RefRecordView[] {
  return views
    .filter(({ root }) => root !== undefined)
    .sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : a.owner < b.owner ? -1 : 1))
}

function incomplete(cause?: unknown): CairnError {
  return new CairnError(
    'TOO_FEW_REPLICAS',
    'no quorum for the directory of names: the list may be incomplete',
    {
      cause,
      hint: 'retry when more nodes are online; if they are lost for good, run cairn recover'
    }
  )
}
