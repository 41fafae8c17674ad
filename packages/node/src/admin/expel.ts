/** `cairn expel` and the revocation of invites. The rules are in `core/src/admission`. */

import type { Expulsion, Revocation, RevocationOptions } from '@cairn/client'
import {
  CairnError,
  list,
  MEMBER_LIMITS,
  mergeRosters,
  omitUndefined,
  type PeerId,
  peerIdCodec,
  planRevocation,
  type RosterPoll,
  revoke
} from '@cairn/core'
import { selectNodes } from '../health/node-selectors.ts'
import { allNodes } from '../shell/node-list.ts'
import { namesOf } from '../shell/peer-names.ts'
import {
  callNodes,
  NO_CONTENT,
  onlineNodes,
  type QueryDeps,
  queryNodes,
  serveQuery
} from '../shell/queries.ts'
import type { PrivateNetwork } from '../shell/runtime.ts'
import type { Shell } from '../shell/shell.ts'

export type ExpelDeps = QueryDeps & Pick<Shell, 'home' | 'privateNetwork' | 'eventsProcessed'>

/** A confirmation may take a new connection and a sync of the ledger to disk. */
const CONFIRMATION = { subject: 'revocation', workMs: 7_000 }
const ROSTER = { subject: 'roster', request: NO_CONTENT, response: list(peerIdCodec, MEMBER_LIMITS.members) }

export function serveRoster(shell: Pick<Shell, 'privateNetwork' | 'core' | 'rpcHandlers'>): void {
  if (shell.privateNetwork === undefined) return
  serveQuery(shell, ROSTER, () => [...(shell.core.roster?.nodes.keys() ?? [])])
}

/**
 * Expelling a node again changes nothing and reports which nodes have not confirmed.
 * @param text a name or an id
 * @throws CairnError NOT_FOUND, BAD_REQUEST, BUSY, NO_MAJORITY, TOO_LARGE
 */
export async function expelNode(
  shell: ExpelDeps,
  text: string,
  options: RevocationOptions = {}
): Promise<Expulsion> {
  const { expelled, ledger } = privateNetworkOf(shell).gatekeeper.admission()
  const listed = allNodes(shell)
  const matches = (id: PeerId) =>
    id === text || (shell.nameOf(id) === text && listed.every(({ name }) => name !== text))
  const unlisted = [...expelled, ...shell.home.forgotten.ids()].findLast(matches)
  const id = unlisted ?? (selectNodes([`node:${text}`], listed)[0] as PeerId)
  const name = shell.nameOf(id)
  if (id === shell.id) {
    throw new CairnError('BAD_REQUEST', `${name} is this node, and a node cannot expel itself`, {
      hint: 'run the command on a node that stays, or use cairn leave'
    })
  }
  const earlier = expelled.has(id) ? ledger.rotations.findLast(({ body }) => body.target === id) : undefined
  const earlierMs = earlier?.body.atMs
  if (earlierMs === undefined) await replaceSecret(shell, id, options)
  return { id, name, ...omitUndefined({ earlierMs }), ...(await confirmations(shell)) }
}

/** @throws CairnError BAD_REQUEST, BUSY, NO_MAJORITY, TOO_LARGE */
export async function revokeInvites(shell: ExpelDeps, options: RevocationOptions = {}): Promise<Revocation> {
  await replaceSecret(shell, undefined, options)
  return await confirmations(shell)
}

/** @throws CairnError BAD_REQUEST in an open or public network */
export function privateNetworkOf({ privateNetwork }: Pick<Shell, 'privateNetwork'>): PrivateNetwork {
  if (privateNetwork !== undefined) return privateNetwork
  throw new CairnError('BAD_REQUEST', 'this network has no secret: any node may join it at any time', {
    hint: 'only a network by invite can expel nodes, and limit or revoke invites'
  })
}

/** @throws CairnError BUSY */
function remainingNodes({ core }: Pick<Shell, 'core'>, without: PeerId | undefined): PeerId[] {
  const plan = planRevocation(core, without)
  if (plan.type === 'ready') return plan.members
  throw new CairnError('BUSY', 'nothing was changed: this node does not know all nodes of the network yet', {
    hint: 'try again shortly, or on another node; cairn status shows what is missing'
  })
}

export async function replaceSecret(
  shell: ExpelDeps,
  target: PeerId | undefined,
  { force }: RevocationOptions
): Promise<void> {
  shell.usable()
  const { gatekeeper } = privateNetworkOf(shell)
  const rosters = await pollRosters(shell, remainingNodes(shell, target))
  shell.usable()
  await gatekeeper.update((admission, context) => {
    const issuer = { self: shell.id, target, roster: shell.core.roster, admission }
    const poll = mergeRosters(remainingNodes(shell, target), rosters, issuer)
    if (!poll.hasMajority && force !== true) throw noMajority(shell, poll)
    return revoke(admission, { target, name: target && shell.nameOf(target), members: poll.members }, context)
  })
  await shell.eventsProcessed()
}

/** Gossip notices a partition late, so every node is asked. One that is starting answers with no roster. */
async function pollRosters(shell: ExpelDeps, nodes: readonly PeerId[]): Promise<Map<PeerId, PeerId[]>> {
  const online = new Set(onlineNodes(shell))
  const others = nodes
    .filter((id) => id !== shell.id)
    .sort((a, b) => Number(online.has(b)) - Number(online.has(a)))
  const { answers, silent } = await queryNodes(shell, ROSTER, {}, others)
  return new Map(others.filter((id) => !silent.includes(id)).map((id) => [id, answers.get(id) ?? []]))
}

function noMajority(shell: ExpelDeps, { members, silent }: RosterPoll): CairnError {
  return new CairnError(
    'NO_MAJORITY',
    `only ${members.length - silent.length} of the ${members.length} nodes that stay answered ` +
      `(no answer from ${namesOf(shell, silent)}). Any node that has joined unknown to this one will be ` +
      'locked out until it gets a new invite, and names and buckets may lose their quorum',
    { hint: 'nothing was changed; use a node that reaches the others, or accept the risk with force' }
  )
}

async function confirmations(shell: ExpelDeps): Promise<Revocation> {
  const { gatekeeper, sync } = privateNetworkOf(shell)
  const confirm = (peer: PeerId) => sync.withPeer(peer).then(() => true)
  const others = onlineNodes(shell).filter((id) => id !== shell.id)
  const { answers: confirmed } = await callNodes(shell, CONFIRMATION, others, confirm)
  const gone = shell.core.roster?.removed
  const members = [...(gatekeeper.admission().members ?? [])].filter((id) => gone?.has(id) !== true)
  return {
    nodes: members.map((id) => ({
      id,
      name: shell.nameOf(id),
      confirmed: id === shell.id || confirmed.has(id)
    }))
  }
}
