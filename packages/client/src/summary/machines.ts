/** The machines of a network by their presence, and what a missing copy waits for. */
import type { PeerInfo } from '@cairn/blocks/api'
import type { Action, Network } from './types.ts'
import { etaText, nameList, nextCopy, spelled } from './wording.ts'

const isOnline = ({ state }: PeerInfo): boolean => state !== 'dead' && state !== 'left'
const stores = ({ capacity }: PeerInfo): boolean => capacity > 0

export const namesOf = (peers: readonly PeerInfo[]): string[] =>
  peers.map(({ name }) => name ?? 'a machine without a name')

export const onlineMachines = ({ peers }: Network): PeerInfo[] => peers.filter(isOnline)

export const sleepers = ({ peers }: Network): PeerInfo[] => peers.filter(({ asleep }) => asleep)

/** The offline machines whose copies do not count. */
export const goneMachines = ({ peers }: Network): PeerInfo[] =>
  peers.filter(({ state, asleep }) => state === 'dead' && !asleep)

export const isAmongFriends = ({ status }: Network): boolean => status.people !== undefined

/** Whether data of the user is set to have one copy. Among friends, the count includes other people's. */
export function hasSingleCopies(network: Network): boolean {
  const { wanted, singleCopyBlocks = 0 } = network.status
  return wanted === 1 || (singleCopyBlocks > 0 && !isAmongFriends(network))
}

/** Whether this machine knows others, and reaches none. */
export function isIsolated({ peers }: Network): boolean {
  const others = peers.filter(({ self, state }) => !self && state !== 'left')
  return others.length > 0 && !others.some(isOnline)
}

/** The machines whose copies count. */
export function storingMachines({ peers, status }: Network): PeerInfo[] {
  const hasSeat = ({ seat }: PeerInfo) => status.seat === undefined || seat !== undefined
  return peers.filter((peer) => stores(peer) && hasSeat(peer) && (isOnline(peer) || peer.asleep))
}

export interface NextCopy {
  text: string
  /** Present if the copy will not come by itself. */
  action?: Action
}

/** The prospect for data that has `copies`, and should have more. */
export function nextCopyOf(network: Network, copies: number): NextCopy {
  const { status, peers } = network
  const [copy, storing] = [nextCopy(copies), storingMachines(network)]
  if (storing.length <= copies) {
    if (peers.filter((peer) => stores(peer) && isOnline(peer)).length > storing.length)
      return { text: `${copy} follows once the network has admitted its new machines.` }
    return { text: `${copy} needs another machine.`, action: addMachine(network) }
  }
  if ((status.etaSeconds ?? 0) > 0)
    return { text: `${copy} follows in ${etaText(status.etaSeconds as number)}.` }
  // The machines that are not full may be those that have the copies already.
  const writable = storing.filter(({ full }) => !full)
  if (writable.length <= copies) {
    const full = nameList(namesOf(storing.filter(({ full }) => full)), 'or')
    const text = `Free some space on ${full}, or add a machine.`
    return { text: `${copy} may have to wait for free space.`, action: { text, subject: 'machines' } }
  }
  if (writable.filter(isOnline).length <= copies)
    return { text: `${copy} follows when ${awaited(network, writable)} is online.` }
  return { text: `${copy} is still to be made.` }
}

function awaited(network: Network, writable: readonly PeerInfo[]): string {
  const asleep = writable.filter((peer) => !isOnline(peer))
  const own = network.status.people?.find(({ isSelf }) => isSelf)?.nodes ?? []
  const areFriends = isAmongFriends(network) && !asleep.some(({ id }) => own.some((one) => one.id === id))
  return areFriends ? 'a friend' : nameList(namesOf(asleep), 'or')
}

export function addMachine(network: Network): Action {
  const gone = namesOf(goneMachines(network).filter(stores))
  const add = isAmongFriends(network) ? 'invite a friend' : 'add a machine'
  const text = gone.length > 0 ? `Switch ${nameList(gone, 'or')} on, or ${add}.` : `${capitalized(add)}.`
  return { text, subject: 'machines' }
}

export const machinesText = (n: number, adjective = ''): string => spelled(n, `${adjective}machine`)

export const capitalized = (text: string): string => text.replace(/^./, (first) => first.toUpperCase())
