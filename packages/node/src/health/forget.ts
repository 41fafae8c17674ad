/**
 * The node list that users see, and `cairn forget`, which removes a dead node from it. In a private network
 * the removal is sent to all online nodes. It lasts across restarts, until the node is seen online again.
 */
import { CairnError, isLiving, type Member, members, missedMembers, type PeerId } from '@cairn/core'
import type { Shell } from '../shell/shell.ts'
import { REQUESTS_MAX } from './ask-nodes.ts'

type ForgetDeps = Pick<
  Shell,
  'id' | 'home' | 'claimer' | 'core' | 'transport' | 'rpcHandlers' | 'dispatch' | 'nameOf' | 'log'
>

const SUBJECT = 'forget-node'

/** All known nodes, and those remembered from the last run, except the forgotten ones. */
export function listedNodes(shell: ForgetDeps): Member[] {
  return allNodes(shell).filter((member) => !shell.home.forgotten.has(member))
}

/** Offline nodes that have neither left nor been forgotten. */
export function offlineNodes({ core, home }: ForgetDeps): PeerId[] {
  const missed = missedMembers(core.membership).map(({ id }) => id)
  return missed.filter((id) => !home.forgotten.has({ id, state: 'dead' }))
}

/** @throws CairnError NOT_FOUND, or BAD_REQUEST for a node that is online */
export async function forgetNode(shell: ForgetDeps, id: PeerId): Promise<void> {
  const member = listedNodes(shell).find((one) => one.id === id)
  if (member === undefined)
    throw new CairnError('NOT_FOUND', `no node has the id ${id}`, { hint: 'cairn peers lists the nodes' })
  if (isLiving(member.state)) {
    throw new CairnError('BAD_REQUEST', `${shell.nameOf(id)} is online: only a dead node can be forgotten`, {
      hint: 'stop it first'
    })
  }
  await forgetHere(shell, member)
  if (!shell.claimer.shared) return
  const online = members(shell.core.membership).filter((one) => one.state === 'alive' && one.id !== shell.id)
  const notify = (peer: PeerId) =>
    shell.transport.ask(peer, SUBJECT, Buffer.from(id)).catch(() => {
      shell.log('warn', `${shell.nameOf(peer)} did not answer, and still lists ${shell.nameOf(id)}`)
    })
  const waiting = online.values()
  const notifyInTurn = async (): Promise<void> => {
    for (const { id: peer } of waiting) await notify(peer)
  }
  await Promise.all(Array.from({ length: REQUESTS_MAX }, notifyInTurn))
}

export function serveForget(shell: ForgetDeps): void {
  if (!shell.claimer.shared) return
  shell.rpcHandlers.set(SUBJECT, async (_from, content) => {
    const id = Buffer.from(content).toString()
    const member = allNodes(shell).find((one) => one.id === id)
    if (member !== undefined && member.state !== 'alive') await forgetHere(shell, member)
    return new Uint8Array()
  })
}

async function forgetHere(shell: ForgetDeps, member: Member): Promise<void> {
  await shell.home.forgotten.add(member)
  shell.dispatch({ type: 'ref-forget-nodes', ids: [member.id] })
}

function allNodes({ core: { membership, refs }, nameOf }: ForgetDeps): Member[] {
  const unknown = { incarnation: 0, capacity: 0, full: false, version: '', zone: undefined, http: undefined }
  // Of a node that has not been seen since this node started, only the id and addresses are known.
  // The roster also has nodes that membership has expired. Names wait for them until they are forgotten.
  const missed = new Map(missedMembers(membership).map(({ id, addresses }) => [id, addresses]))
  const remembered = [...new Set([...missed.keys(), ...(refs.roster?.nodes.keys() ?? [])])]
    .filter((id) => id !== membership.self && !membership.table.known.has(id))
    .map(
      (id): Member => ({ ...unknown, id, addresses: missed.get(id) ?? [], name: nameOf(id), state: 'dead' })
    )
  return [...members(membership), ...remembered]
}
