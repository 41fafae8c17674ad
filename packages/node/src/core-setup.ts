/** Creation of the core from a node's settings, disk and transport. */
import { randomInt } from 'node:crypto'
import {
  type Core,
  type Crypto,
  createCore,
  type MemberMetadata,
  type PeerId,
  type RefOptions,
  seeded
} from '@cairn/core'
import type { NodeOptions } from './api/options.ts'
import { gossipedVersion } from './blocks/fingerprint-scheme.ts'
import { isOutOfSpace } from './blocks/slot-summaries.ts'
import { incarnationOf } from './blocks/surplus-replicas.ts'
import type { openDisk } from './disk.ts'
import type { Home, Settings } from './home/home.ts'
import { isAmongFriends, type Network } from './home/network.ts'
import { gossipedCapacity } from './home/no-space.ts'
import { advertisedAddresses } from './net/joining.ts'
import type { Transport } from './net/transport-types.ts'
import { monotonicMs } from './shell/loop.ts'

interface CoreParts {
  options: NodeOptions
  settings: Settings
  network: Network
  home: Home
  transport: Transport
  disk: Pick<Awaited<ReturnType<typeof openDisk>>, 'store' | 'identity' | 'upgrading'>
  crypto: Crypto
  refs: RefOptions
  /** Whether this start creates the network. */
  founds: boolean
}

export function coreOf(parts: CoreParts): Core {
  const { options, settings, network, home, transport, disk, crypto, refs, founds } = parts
  const usage = disk.store.usage()
  const metadata: MemberMetadata = {
    addresses: advertisedAddresses(transport),
    capacity: gossipedCapacity(usage, settings.offersNoSpace),
    // In a permissionless network the zone is derived from the addresses, not taken on trust.
    zone: network.genesis === undefined ? settings.zone : undefined,
    name: settings.name,
    full: settings.offersNoSpace || isOutOfSpace(usage),
    http: undefined,
    version: gossipedVersion(network, disk.upgrading !== undefined)
  }
  return createCore(
    {
      id: home.identity.id,
      facts: metadata,
      incarnation: settings.incarnation + 1,
      isHidden: settings.hidden === true,
      externalHost: settings.externalHost,
      siteHost: settings.siteHost,
      life: incarnationOf(disk.identity),
      config: { ...options.config, replicas: network.replicas },
      byInvite: !network.open,
      isAmongFriends: isAmongFriends(network),
      inviter: settings.inviter as PeerId | undefined,
      ...(network.genesis && { seats: network.genesis.rules, founds }),
      random: seeded(randomInt(2 ** 32)),
      crypto,
      uplink: transport.uplink,
      refs
    },
    monotonicMs()
  )
}
