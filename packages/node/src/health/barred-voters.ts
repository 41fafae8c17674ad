/**
 * The voters of this user's names that a restore has barred from voting, outside a private network. Only a
 * voter knows its own floors, so it is asked. A floor ends only with a record that the others commit, so a
 * name whose majority is barred needs a recovery.
 */
import { barredRefs, type Codec, hex, list, type PeerId, text } from '@cairn/core'
import { onlineNodes, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

/** Keys of one user in a request. */
const OWNERS_MAX = 64
/** Refs in an answer, which then has 32 kB. */
const REFS_MAX = 1_000

const BARRED = {
  subject: 'barred-refs',
  request: list(text(64) as Codec<string> as Codec<PeerId>, OWNERS_MAX),
  response: list(hex(32), REFS_MAX)
}

/** Whether a voter may not vote on the next record of the ref with this id. */
export type IsBarred = (peer: PeerId, id: string) => boolean

export function serveBarredRefs(shell: Pick<Shell, 'core' | 'rpcHandlers'>): void {
  serveQuery(shell, BARRED, (owners) => barredRefs(shell.core.refs, owners).slice(0, REFS_MAX))
}

/** A silent voter counts as able to vote, as it does until it is declared dead. */
export async function barredVoters(shell: QueryDeps & Pick<Shell, 'siblings'>): Promise<IsBarred> {
  const { refs } = shell.core
  const owners = [shell.id, ...shell.siblings.signers().map(({ id }) => id)].slice(0, OWNERS_MAX)
  const voters = new Set<PeerId>()
  for (const { entry } of refs.table.stored.values()) {
    const record = entry.best?.record
    if (record !== undefined && owners.includes(record.owner))
      for (const voter of record.electorate) voters.add(voter)
  }
  const queried = onlineNodes(shell).filter((peer) => peer !== shell.id && voters.has(peer))
  const { answers } = await queryNodes(shell, BARRED, owners, queried)
  answers.set(shell.id, barredRefs(refs, owners))
  const barred = new Map([...answers].map(([peer, ids]) => [peer, new Set(ids)]))
  return (peer, id) => barred.get(peer)?.has(id) === true
}
