/** Resolution of startup settings: given options, then stored settings, then defaults. */
import { isDeepStrictEqual } from 'node:util'
import { CairnError, counted, FRIENDS_MAX_OFFLINE_MS, networkKind, omitUndefined } from '@cairn/core'
import { CAPACITY_MIN } from '@cairn/store'
import type { NodeOptions } from '../api/options.ts'
import type { Home, Settings } from './home.ts'
import { MEMORY_HOME } from './memory.ts'
import { isAmongFriends, type Network, newNetwork } from './network.ts'
import { nameOf } from './node-names.ts'
import { defaultCapacity, LISTEN_ALL, LISTEN_DEFAULT } from './options.ts'

/** Merges the given options, the stored settings and the defaults, in that order. */
export async function resolveSettings(
  options: NodeOptions,
  { home, notes, isPersonal }: { home: Home; notes: string[]; isPersonal: boolean }
): Promise<Settings> {
  const saved = await home.settings()
  const local = options.local ?? saved?.local
  const listensOnAll = options.mdns === true || (isPersonal && local !== true)
  const zone = options.zone ?? saved?.zone
  const offersNoSpace = options.capacity === undefined ? saved?.offersNoSpace : options.capacity === 0
  if (offersNoSpace)
    notes.push('this node offers no space (--capacity 0): it relays, votes and serves clients')
  let capacity = offersNoSpace ? (saved?.capacity ?? CAPACITY_MIN) : (options.capacity ?? saved?.capacity)
  if (capacity === undefined) {
    capacity = await defaultCapacity(home.path)
    const notice = `capacity: ${(capacity / 1e9).toFixed(1)} GB, half of what is free on this disk`
    if (!options.disks?.length) notes.push(notice)
  }
  return {
    listen: options.listen ?? saved?.listen ?? [...(listensOnAll ? LISTEN_ALL : LISTEN_DEFAULT)],
    ...omitUndefined({
      advertise: options.advertise ?? saved?.advertise,
      seeds: options.seeds ?? saved?.seeds,
      portMapping: options.portMapping ?? saved?.portMapping,
      maxOfflineMs: options.maxOfflineMs ?? saved?.maxOfflineMs
    }),
    capacity,
    ...(offersNoSpace && { offersNoSpace }),
    ...(zone === undefined ? {} : { zone }),
    name: options.name ?? saved?.name ?? nameOf(home.identity.id),
    incarnation: saved?.incarnation ?? 0,
    ...omitUndefined({ lend: options.lend ?? saved?.lend }),
    ...(local === undefined ? {} : { local }),
    ...(saved?.hidden === true
      ? { hidden: true, externalHost: saved.externalHost, siteHost: saved.siteHost }
      : {}),
    ...omitUndefined({ expectsDirectory: saved?.expectsDirectory, inviter: saved?.inviter })
  }
}

/** How long this node may be offline before its copies are replaced. */
export function maxOfflineMsOf({ maxOfflineMs }: Settings, network: Network): number {
  return maxOfflineMs ?? (isAmongFriends(network) ? FRIENDS_MAX_OFFLINE_MS : 0)
}

/** @throws CairnError BAD_CONFIG if strangers could delay repair with the setting */
export function checkMaxOffline({ maxOfflineMs = 0 }: Settings, { open }: Network): void {
  if (maxOfflineMs === 0 || !open) return
  throw new CairnError('BAD_CONFIG', 'a node cannot sleep in a network that anyone may join', {
    hint: 'omit the maximum offline time: it is for private networks and networks of friends'
  })
}

/** Replaces port 0 with the assigned port, so that peers find this node after a restart. */
export function stableListen(listen: readonly string[], [port = 0]: readonly number[]): string[] {
  return listen.map((address) => address.replace(/\/tcp\/0(?=\/|$)/, `/tcp/${port}`))
}

/** The network to create for a new data directory, or undefined if the node will join one. */
export function networkToMake({ create, join, mdns, home }: NodeOptions): Network | undefined {
  if (create !== undefined) return newNetwork({ ...create, open: create.open ?? false })
  const alone = home === MEMORY_HOME ? { replicas: 1 } : {}
  return join === undefined && mdns !== true ? newNetwork({ open: false, ...alone }) : undefined
}

/** Adds a note if `create` asks for a different network than the data directory already has. */
export function warnIfIgnored({ create }: NodeOptions, known: Network | undefined, notices: string[]): void {
  if (known === undefined || create === undefined) return
  const { open = false, personal = false, replicas = known.replicas, rules } = create
  const isOther =
    (open && !known.open) ||
    (personal && networkKind(known) !== networkKind({ open, personal })) ||
    replicas !== known.replicas ||
    (rules !== undefined && !isDeepStrictEqual({ ...rules }, { ...known.genesis?.rules }))
  if (!isOther) return
  const is = `${networkKind(known)}, ${counted(known.replicas, 'replica')}`
  notices.push(
    `this data directory already has a network (${known.id}: ${is}), which is unchanged. ` +
      'To create another, use a new data directory: --home DIR'
  )
}

/** Reads the saved peer addresses. A damaged file is tolerated, because peers also dial this node. */
export async function savedMembers(home: Home, notices: string[]) {
  try {
    return await home.members()
  } catch (cause) {
    if (!CairnError.is(cause, 'BAD_CONFIG')) throw cause
    notices.push(`${cause.message}: known addresses were forgotten`)
    return []
  }
}
