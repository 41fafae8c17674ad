/**
 * Replication of lock statements. A new one is pushed to the online nodes. Otherwise a node pulls: it sends a
 * digest of its table, gets the ids of the peer's statements if those differ, and fetches the ones it lacks.
 * Each exchange ends with a reading of the peers' clocks, from which the age of a new lock counts.
 */
import {
  bool,
  bytes,
  decode,
  encode,
  hex,
  type LockStatement,
  list,
  type PeerId,
  readLockStatement,
  STATEMENT_BYTES_MAX,
  STATEMENT_ID_BYTES,
  statementsOf,
  toHex,
  toUtf8,
  varint
} from '@cairn/core'
import { CLOCK_SUBJECT } from '../health/clock-skew.ts'
import { background } from '../shell/background.ts'
import {
  callNodes,
  onlineNodes,
  type QueryDeps,
  queryNodes,
  type RpcQuery,
  serveQuery
} from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { LockState } from './state.ts'

type LockExchangeDeps = QueryDeps & Pick<Shell, 'network' | 'crypto' | 'during'>

/** The ids in one response, which fit the 1 MiB of a message. */
const IDS_MAX = 65_536
/** The statements in one message. */
const PAGE_STATEMENTS = 128

const id = hex(STATEMENT_ID_BYTES)
const page = list(bytes(STATEMENT_BYTES_MAX), PAGE_STATEMENTS)
const COMPARE = { subject: 'lock-ids', request: id, response: list(id, IDS_MAX) }
const FETCH = { subject: 'lock-fetch', request: list(id, PAGE_STATEMENTS), response: page }
/** The response says whether the receiver now has all these statements. */
const PUSH = { subject: 'lock-push', request: page, response: bool }

export interface LockExchange {
  pull(peers?: readonly PeerId[]): Promise<void>
  /** Returns the online nodes that have not accepted all of them. */
  push(statements: readonly LockStatement[]): Promise<PeerId[]>
  /** By default those of the online nodes. */
  readClocks(peers?: readonly PeerId[]): Promise<void>
}

export function createLockExchange(shell: LockExchangeDeps, state: LockState): LockExchange {
  const known = () => new Map(statementsOf(state.table()).map((statement) => [statement.id, statement]))
  const digestOf = (ids: Iterable<string>): string =>
    toHex(shell.crypto.sha256(toUtf8([...ids].sort().join())).subarray(0, STATEMENT_ID_BYTES))
  const read = (encoded: readonly Uint8Array[]): LockStatement[] =>
    encoded.map((one) => readLockStatement(one, shell.network.id, shell.crypto))
  const onlinePeers = () => onlineNodes(shell).filter((peer) => peer !== shell.id)
  const readClocks = async (peers: readonly PeerId[] = onlinePeers()): Promise<void> => {
    if (!state.needsClocks()) return
    const { answers } = await callNodes(shell, { subject: CLOCK_SUBJECT }, peers, async (peer) => {
      const answer = await shell.transport.ask(peer, CLOCK_SUBJECT, new Uint8Array(1))
      return answer && decode(varint, answer)
    })
    state.learnClocks(answers)
  }

  serveQuery(shell, COMPARE, (digest) => {
    const ids = [...known().keys()]
    return digestOf(ids) === digest ? [] : ids.slice(0, IDS_MAX)
  })
  serveQuery(shell, FETCH, (ids) => {
    const statements = known()
    return ids.flatMap((one) => statements.get(one)?.bytes ?? [])
  })
  serveQuery(shell, PUSH, async (encoded) => {
    const statements = read(encoded)
    if (await state.learn(statements)) background(shell, readClocks())
    const now = known()
    return statements.every((statement) => now.has(statement.id))
  })

  /** A node that is still starting has no statements. */
  const ask = async <Request, Item>(peer: PeerId, query: RpcQuery<Request, Item[]>, request: Request) => {
    const answer = await shell.transport.ask(peer, query.subject, encode(query.request, request))
    return answer === undefined ? [] : decode(query.response, answer)
  }
  const pullFrom = async (peer: PeerId): Promise<void> => {
    const theirs = await ask(peer, COMPARE, digestOf(known().keys()))
    const ours = known()
    const missing = theirs.filter((one) => !ours.has(one))
    for (const ids of inPages(missing)) await state.learn(read(await ask(peer, FETCH, ids)))
  }
  return {
    readClocks,
    async pull(peers = onlinePeers()) {
      const before = digestOf(known().keys())
      await callNodes(shell, COMPARE, peers, pullFrom)
      await readClocks(
        digestOf(known().keys()) === before ? peers : [...new Set([...peers, ...onlinePeers()])]
      )
    },
    async push(statements) {
      const refusing = new Set<PeerId>()
      for (const some of inPages(statements)) {
        const encoded = some.map((statement) => statement.bytes)
        const { answers } = await queryNodes(shell, PUSH, encoded, onlinePeers())
        for (const [peer, hasAll] of answers) if (!hasAll) refusing.add(peer)
      }
      await readClocks()
      return [...refusing]
    }
  }
}

function* inPages<T>(items: readonly T[]): Generator<T[]> {
  for (let at = 0; at < items.length; at += PAGE_STATEMENTS) yield items.slice(at, at + PAGE_STATEMENTS)
}
