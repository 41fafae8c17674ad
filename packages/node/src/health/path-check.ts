/**
 * Test of the paths between nodes, for `cairn doctor`. One end of each pair sends several packets, which the
 * other end echoes. A line that silently drops large packets (an MTU black hole) passes no echo, but it does
 * pass a handshake. This node tests its own pairs, and in a private network has the others test theirs.
 */
import type { PathCheck } from '@cairn/blocks'
import {
  CairnError,
  decode,
  encode,
  list,
  optional,
  type PeerId,
  peerIdCodec,
  struct,
  text,
  u8
} from '@cairn/core'
import { within } from '../base/within.ts'
import { callNodes, privatePeers, type QueryDeps, serveQuery } from '../shell/queries.ts'
import { peersOf } from './peer-list.ts'

type PathCheckDeps = QueryDeps & Parameters<typeof peersOf>[0]
type Result = PathCheck['result']

const ECHO = 'path-echo'
/** Three full packets. All echoes of a node together take 4 s at 256 kbit/s. */
const ECHO_BYTES = 4_096
/** Timeout of each of the three steps of a test, ms. It allows for a dial, or for a full router's queue. */
const STEP_MS = 12_000
/** Peers that are tested. In a larger network, most pairs have no connection. */
const PEERS_MAX = 31
/** The same where the peers are strangers, and only this node's line is in question. */
const STRANGERS_MAX = 5
const REASON_CHARS_MAX = 400

/** By their codes on the wire. */
const RESULTS: readonly Result[] = ['ok', 'no-path', 'stalled']
const outcome = struct({ code: u8, via: optional(peerIdCodec), reason: optional(text(4 * REASON_CHARS_MAX)) })
const TEST_PATHS = {
  subject: 'test-paths',
  request: list(peerIdCodec, PEERS_MAX),
  response: list(outcome, PEERS_MAX),
  workMs: 3 * STEP_MS
}

export function servePathChecks(shell: PathCheckDeps): void {
  shell.rpcHandlers.set(ECHO, async (_from, content) => content.slice(0, ECHO_BYTES))
  serveQuery(shell, TEST_PATHS, async (peers, from) => {
    const checks = privatePeers(shell).includes(from) ? await testPaths(shell, peers) : []
    return checks.map(({ result, via, reason }) => ({ code: RESULTS.indexOf(result), via, reason }))
  })
}

export async function checkPaths(shell: PathCheckDeps): Promise<PathCheck[]> {
  const members = privatePeers(shell).slice(0, PEERS_MAX)
  if (members.length === 0)
    return await testPaths(shell, shell.transport.connectedPeers().slice(0, STRANGERS_MAX))
  const own = await testPaths(shell, members)
  // Of each pair the earlier one tests, so those that this node cannot ask come last.
  const isReached = (peer: PeerId) => own.some(({ to, result }) => to === peer && result === 'ok')
  const order = members.toSorted().sort((a, b) => Number(isReached(b)) - Number(isReached(a)))
  const targetsOf = (from: PeerId) => order.slice(order.indexOf(from) + 1)
  const { answers } = await callNodes(
    shell,
    TEST_PATHS,
    order.slice(0, -1).filter(isReached),
    async (from) => {
      const answer = await shell.transport.ask(
        from,
        TEST_PATHS.subject,
        encode(TEST_PATHS.request, targetsOf(from))
      )
      return answer && decode(TEST_PATHS.response, answer)
    }
  )
  const others = order.flatMap((from) =>
    targetsOf(from).map((to, i): PathCheck => {
      const { code = -1, ...path } = answers.get(from)?.[i] ?? {}
      return { from, to, result: RESULTS[code] ?? 'untested', ...path }
    })
  )
  return [...own, ...others]
}

function testPaths(shell: PathCheckDeps, peers: readonly PeerId[]): Promise<PathCheck[]> {
  const tests = peers.map(async (to) => {
    const result = await testPath(shell, to)
    const { via, pathReason } = peersOf(shell).find(({ id }) => id === to) ?? {}
    return { from: shell.id, to, result, via, reason: pathReason?.slice(0, REASON_CHARS_MAX) }
  })
  return Promise.all(tests)
}

async function testPath({ transport }: PathCheckDeps, peer: PeerId): Promise<Result> {
  // A node of `OLDEST_RELEASE` returns no bytes, but it answers only once it has read them all.
  const echo = async (): Promise<boolean> => {
    const isAnswered = await within(STEP_MS, succeeds(transport.ask(peer, ECHO, new Uint8Array(ECHO_BYTES))))
    // Everything on this connection waits behind the lost packets, and TCP would retry for minutes.
    if (isAnswered === undefined) transport.disconnect(peer)
    return isAnswered === true
  }
  if (await echo()) return 'ok'
  if (!(await within(STEP_MS, succeeds(transport.connect(peer))))) return 'no-path'
  return (await echo()) ? 'ok' : 'stalled'
}

function succeeds(request: Promise<unknown>): Promise<boolean> {
  return request.then(
    () => true,
    (error: unknown) => (CairnError.is(error) ? false : Promise.reject(error))
  )
}
