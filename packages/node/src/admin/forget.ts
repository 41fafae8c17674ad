/**
 * `cairn forget`, which removes a dead node from the list that users see. In a private network
 * the list of forgotten nodes is sent to all online nodes, and exchanged on each new connection, so that it
 * also reaches those that were offline or join later. It also has the nodes that have left, which gossip
 * spreads for only a few days. An entry lasts until its node is online again.
 */
import {
  CairnError,
  decode,
  encode,
  isOnline,
  isStillLost,
  list,
  type Member,
  members,
  type PeerId,
  peerIdCodec,
  struct,
  varint
} from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { FORGOTTEN_MAX, type ForgottenMember } from '../home/forgotten.ts'
import { listedNodes } from '../shell/node-list.ts'
import { callNodes, privatePeers, type QueryDeps, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

type ForgetDeps = QueryDeps & Pick<Shell, 'home' | 'during' | 'sleep' | 'eventsProcessed'>

const listCodec = list(struct({ id: peerIdCodec, incarnation: varint }), FORGOTTEN_MAX)
const EXCHANGE = { subject: 'forgotten-nodes', request: listCodec, response: listCodec }

/** @throws CairnError NOT_FOUND, or BAD_REQUEST for a node that is online */
export async function forgetNode(shell: ForgetDeps, id: PeerId): Promise<void> {
  const member = listedNodes(shell).find((one) => one.id === id)
  if (member === undefined)
    throw new CairnError('NOT_FOUND', `no node has the id ${id}`, { hint: 'cairn peers lists the nodes' })
  if (isOnline(member.state)) {
    throw new CairnError('BAD_REQUEST', `${shell.nameOf(id)} is online: only a dead node can be forgotten`, {
      hint: 'stop it first'
    })
  }
  await forgetHere(shell, [member])
  const { silent } = await callNodes(shell, EXCHANGE, privatePeers(shell), (peer) => exchange(shell, peer))
  for (const peer of silent) {
    shell.log(
      'warn',
      `${shell.nameOf(peer)} did not answer, and lists ${shell.nameOf(id)} until it reconnects`
    )
  }
}

export function serveForget(shell: ForgetDeps): void {
  if (!shell.claimer.shared) return
  serveQuery(shell, EXCHANGE, async (reports) => {
    await mergeForgotten(shell, reports)
    return shell.home.forgotten.list()
  })
  // These connected while this node was starting, and could not deliver their lists.
  for (const peer of shell.transport.connectedPeers()) exchangeLater(shell, peer)
}

/** Call for each new connection. */
export function shareForgotten(shell: ForgetDeps, peer: PeerId): void {
  updateForgotten(shell, peer, Number.POSITIVE_INFINITY)
  if (shell.claimer.shared && shell.home.forgotten.ids().length > 0) exchangeLater(shell, peer)
}

/** Call when a node has left. One that a revocation has excluded only appears to, and may need an invite. */
export function recordDeparture(
  shell: ForgetDeps & Pick<Shell, 'privateNetwork'>,
  { id, incarnation }: Member
): void {
  const { home, privateNetwork } = shell
  if (id === shell.id || privateNetwork?.gatekeeper.admits(id) !== true || home.forgotten.ids().includes(id))
    return
  saveLater(shell, home.forgotten.add([{ id, incarnation, hasLeft: true }]))
}

/** Call when a node is reported online. Gossip from before it was forgotten does not bring it back. */
export function updateForgotten(shell: ForgetDeps, id: PeerId, incarnation: number): void {
  saveLater(shell, shell.home.forgotten.remove({ id, incarnation }))
}

function saveLater({ during, log }: ForgetDeps, saving: Promise<void>): void {
  during(saving).catch((error: unknown) =>
    log('warn', `could not save the list of forgotten nodes: ${asCairnError(error).message}`)
  )
}

function exchangeLater(shell: ForgetDeps, peer: PeerId): void {
  exchange(shell, peer).catch((error: unknown) => {
    if (CairnError.is(error, 'UNREACHABLE')) return // repeated on the next connection
    shell.log('warn', `could not exchange the list of forgotten nodes: ${asCairnError(error).message}`)
  })
}

/** A peer that is still starting does not answer, and sends its own list later. */
async function exchange(shell: ForgetDeps, peer: PeerId): Promise<void> {
  const theirs = await shell.transport.ask(
    peer,
    EXCHANGE.subject,
    encode(listCodec, shell.home.forgotten.list())
  )
  if (theirs !== undefined) await mergeForgotten(shell, decode(listCodec, theirs))
}

async function mergeForgotten(shell: ForgetDeps, reports: readonly ForgottenMember[]): Promise<void> {
  const known = new Map(members(shell.core.membership).map((member) => [member.id, member]))
  const skipped = new Set([...shell.home.forgotten.ids(), ...shell.transport.connectedPeers()])
  for (const { id, state } of known.values()) if (state === 'leaving' || state === 'left') skipped.add(id)
  const unseen = reports.filter((one) => !skipped.has(one.id) && isStillLost(one, known.get(one.id)))
  if (unseen.length > 0) await shell.during(forgetHere(shell, unseen))
}

async function forgetHere(shell: ForgetDeps, lost: readonly ForgottenMember[]): Promise<void> {
  await shell.home.forgotten.add(lost)
  shell.dispatch({ type: 'ref-forget-nodes', ids: lost.map(({ id }) => id) })
  await shell.eventsProcessed()
  shell.sleep.review()
}
