/** The implementation of the public `CairnNode` interface on top of the node's subsystems. */

import { cidOf, keyOf, type LeaseRenewal, type LeaseRenewalRequest } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { CairnError, checkMetadata, type PeerId } from '@cairn/core'
import type { AccessSync } from './access/access-sync.ts'
import { createCredentialRegistry } from './access/registry.ts'
import { sharedAccessOf } from './access/shared-access.ts'
import { createApiFailover } from './admin/api-failover.ts'
import { depart } from './admin/decommission.ts'
import { expelNode, revokeInvites } from './admin/expel.ts'
import { createLinkServers } from './admin/link-servers.ts'
import { setCompression, setMinCopies } from './admin/network-settings.ts'
import type { CairnNode, LeaveOptions } from './api/node.ts'
import { VERSION } from './base/version.ts'
import { serveAttendance } from './blocks/attendance.ts'
import { serveCrowdReports } from './blocks/crowd-reports.ts'
import { serveDeleteReserve } from './blocks/delete-reserve.ts'
import { serveDownloadHolds } from './blocks/download-holds.ts'
import { serveReplicaLookup } from './blocks/replica-lookup.ts'
import { checkServed } from './blocks/serving-policy.ts'
import { createBuckets } from './buckets/buckets.ts'
import { startCredentialCopy } from './buckets/credential-copy.ts'
import { completeCopies, holdersOfBlocks } from './claims/block-copies.ts'
import { createFiles } from './files/files.ts'
import { startPoolReviews } from './fsck/pool-schedule.ts'
import { serveFsck } from './fsck/rpc.ts'
import { startSweeps } from './fsck/sweep-schedule.ts'
import { checkup } from './health/checkup.ts'
import { nodeUsages } from './health/node-usage.ts'
import { checkPaths } from './health/path-check.ts'
import { confirmedTimeMs } from './health/peer-clocks.ts'
import { peersOf } from './health/peer-list.ts'
import { outlookOf } from './health/reachability.ts'
import { trafficOf } from './health/traffic.ts'
import { type HealthParts, healthApi } from './health-api.ts'
import { sealingSecrets } from './home/gatekeeper.ts'
import { isPeerId } from './home/identity.ts'
import { rotatingSealer, type Sealer, sealerOf } from './home/seal.ts'
import { inProcessClient } from './in-process/client.ts'
import { startForkMerges } from './internal-forks.ts'
import { adoptOrphans, findOrphans } from './migrations/orphans.ts'
import { createInvite } from './names/invites.ts'
import type { LeaseRenewer } from './names/lease-renewal.ts'
import { createPins, type Pins } from './names/pins.ts'
import { isSibling, withSiblingNames } from './names/siblings.ts'
import { pinsApi } from './pins-api.ts'
import { quotaApi } from './quota/quotas.ts'
import { refsApi } from './refs-api.ts'
import { readCounters } from './shell/counters.ts'
import type { Siblings } from './shell/people.ts'
import type { Shell } from './shell/shell.ts'

export interface Lifecycle extends HealthParts {
  readonly notes: readonly string[]
  stop(): Promise<void>
  /** Encryption secrets of the node's own client. */
  readonly secrets: readonly Uint8Array[] | undefined
  readonly renewer: LeaseRenewer
  readonly accessSync: AccessSync
}

export function createCairnNode(shell: Shell, lifecycle: Lifecycle): CairnNode {
  const { notes, closed, stop, secrets } = lifecycle
  const { id, network, home, core, transport, store, siblings } = shell
  const pins = createPins(shell, siblings.signers)
  const ownNames = withSiblingNames(shell, siblings)
  pins.start()
  serveAttendance(shell)
  serveCrowdReports(shell)
  serveDeleteReserve(shell)
  serveDownloadHolds(shell)
  serveFsck(shell)
  serveReplicaLookup(shell)
  void closed.then(startSweeps(shell))
  void closed.then(startPoolReviews(shell))
  void closed.then(pins.stop)
  const [files, sealer] = [createFiles(shell), networkSealer(shell)]
  const { buckets, foldAll } = createBuckets({ ...shell, refs: ownNames }, shell.claims.uploads.clients)
  void closed.then(startForkMerges(shell, buckets))
  void closed.then(startCredentialCopy(shell))
  const shared = sharedAccessOf(shell, { files, buckets, seal: sealer.seal, open: sealer.unseal })
  const clock = {
    problem: shell.wallClock.problem,
    check: shell.wallClock.check,
    confirmedMs: () => confirmedTimeMs(shell)
  }
  const credentials = createCredentialRegistry({ ...home, sync: lifecycle.accessSync, shared, clock })
  let client: Client | undefined
  const face: CairnNode = {
    id,
    get client() {
      client ??= inProcessClient(face, secrets)
      return client
    },
    get name() {
      return shell.nameOf(id)
    },
    version: VERSION,
    network: networkInfo(shell, siblings),
    home: home.path,
    token: home.token,
    access: home.access,
    credentials,
    links: home.links,
    linkServers: createLinkServers(shell, (peer) => isSibling(siblings, peer)),
    clock,
    addresses: () => transport.addresses(),
    invite: (limits) => createInvite(shell, limits),
    revokeInvites: (options) => revokeInvites(shell, options),
    setCompression: (on) => setCompression(shell, on),
    setMinCopies: (copies) => setMinCopies(shell, copies),
    expel: (node, options) => expelNode(shell, node, options),
    announceHttp(http) {
      if (transport.hasUntrustedPeers()) return
      // validate here, so that the caller gets the error; in the event loop it would stop the node
      checkMetadata({ ...core.placementRecord, http })
      shell.dispatch({ type: 'describe', metadata: { http } })
    },
    failover: createApiFailover(shell, () => face.peers()),
    files,
    ...sealer,
    ownerSealers: async () =>
      (await shell.secrets()).map((key) =>
        sealerOf({ id: network.id, secret: Buffer.from(key).toString('base64url') }, home.identity)
      ),
    ...pinsApi(shell, pins),
    refs: refsApi(shell, ownNames, siblings),
    buckets,
    locks: { list: shell.locks.list, lift: shell.locks.lift },
    renewLeases: (request = {}) => renewLeases({ ...shell, refs: ownNames }, { ...lifecycle, pins }, request),
    mirrors: {
      add: shell.mirrors.add,
      list: async () => shell.mirrors.list(),
      remove: shell.mirrors.remove,
      promote: shell.mirrors.promote
    },
    async get(cid, { signal, ref, lent = false, asItIs = false } = {}) {
      checkServed(shell, cid)
      shell.recordForeground()
      const bytes = await shell.reads.get(cid, signal, ref, asItIs)
      return lent ? bytes : new Uint8Array(bytes)
    },
    async getStored(cid, options = {}) {
      checkServed(shell, cid)
      shell.recordForeground()
      return await shell.reads.stored(cid, options)
    },
    countCopies: async (cids, replicas) =>
      (await holdersOfBlocks(shell, cids, replicas)).map(({ length }) => length),
    completeCopies: (blocks, replicas) => completeCopies(shell, blocks, replicas),
    treeCache: {
      isEnabled: shell.treeCache.isEnabled,
      addEncrypted: (blocks) => shell.treeCache.add(blocks.map((bytes) => ({ cid: cidOf(bytes), bytes })))
    },
    async sizes(cids, { skipCompressed = false } = {}) {
      const heads = await store.heads(cids.map(keyOf))
      return heads.map((head) => (skipCompressed && head?.compressed ? undefined : head?.size))
    },
    ...healthApi(shell, pins, lifecycle, foldAll),
    peers: () => peersOf(shell),
    stored: () => store.usage(),
    nodeUsages: () => nodeUsages(shell),
    uptime: () => shell.sleep.uptime(),
    traffic: (from) => trafficOf(shell, from),
    ...quotaApi(shell),
    lending() {
      const { diskBytes, capacity } = store.usage()
      const { limitBytesPerSecond: bytesPerSecond } = transport.uplink
      const rate = Number.isFinite(bytesPerSecond) && { bytesPerSecond }
      return { diskBytes, capacity, ...shell.egress.usage(Date.now()), ...rate }
    },
    setUploadRate: shell.setUploadRate,
    refused: home.refused,
    async outlook() {
      const [reachability, machine] = await Promise.all([outlookOf(shell), checkup(shell)])
      // Last, because a line that loses its packets delays everything behind them.
      return { ...reachability, ...machine, paths: await checkPaths(shell) }
    },
    flow: () => flowOf(shell),
    counters: () => readCounters(shell.counters, transport),
    events: (signal) => shell.events.listen(signal),
    leave: leaving(shell, stop),
    stop,
    closed,
    notes
  }
  return face
}

function networkInfo(
  { network, claimer, compression, minCopies }: Shell,
  siblings: Siblings
): CairnNode['network'] {
  const info = {
    id: network.id,
    open: network.open,
    get replicas() {
      return network.replicas // it can be changed while the node runs
    },
    get compression() {
      return compression.isOn()
    },
    get minCopies() {
      return minCopies.value().copies
    },
    ...(claimer.shared ? { owner: claimer.id } : {}),
    ...(network.personal && { personal: true }),
    ...(network.genesis && { rules: network.genesis.rules })
  }
  if (!network.personal) return info
  const get = () => siblings.signers().map(({ id }) => id)
  return Object.defineProperty(info, 'siblings', { enumerable: true, get })
}

/** @throws CairnError BAD_REQUEST */
async function renewLeases(
  shell: Shell,
  { renewer, pins }: Pick<Lifecycle, 'renewer'> & { pins: Pins },
  { keys = [], offlineOnly = false, adopt }: LeaseRenewalRequest
): Promise<LeaseRenewal> {
  shell.usable()
  if (!shell.network.personal) {
    throw new CairnError('BAD_REQUEST', 'only public networks have leases', {
      hint: 'in this network data is kept until it is removed'
    })
  }
  await shell.secrets({ reload: true }) // the user may just have corrected a wrong recovery phrase
  const isOwn = (id: PeerId) => id === shell.id || isSibling(shell.siblings, id)
  if (adopt !== undefined && !isOwn(ownerIn(adopt))) {
    return { ...(await adoptOrphans(shell, pins, ownerIn(adopt))), orphans: [] }
  }
  const renewed = await renewer.renew({ keys: keys.map(ownerIn), offlineOnly })
  const known = renewed.owners.map(({ id }) => id)
  return { ...renewed, orphans: offlineOnly ? [] : await findOrphans(shell, known) }
}

function ownerIn(text: string): PeerId {
  if (isPeerId(text)) return text
  throw new CairnError('BAD_REQUEST', `"${text}" is not the id of a node or key`, {
    hint: 'give the whole id, which begins with 12D3KooW; cairn ls --json shows the owner of each name'
  })
}

function networkSealer({ network: { id, secret }, claimer, privateNetwork, home }: Shell): Sealer {
  if (!claimer.shared || privateNetwork === undefined || secret === undefined)
    return sealerOf({ id }, home.identity)
  return rotatingSealer(id, () => sealingSecrets(privateNetwork.gatekeeper, secret), home.identity)
}

function flowOf({ uploads, transport, reads, core }: Shell): ReturnType<CairnNode['flow']> {
  return {
    puttingBytes: uploads.held().bytes,
    ...transport.flow(),
    repaired: reads.repaired(),
    asked: { ...core.fetches.requestCounts }
  }
}

/**
 * One departure runs at a time. A later caller shares its success, and otherwise begins a departure of its
 * own, so that no caller fails with another's signal. A forced leave does not wait.
 */
function leaving(shell: Shell, stop: Lifecycle['stop']): CairnNode['leave'] {
  let pending: Promise<void> | undefined
  const departure = (options: LeaveOptions) => shell.locks.duringDeparture(() => depart(shell, options))
  const departOnce = async (options: LeaveOptions): Promise<void> => {
    while (pending !== undefined) {
      const [{ status }] = await Promise.allSettled([pending])
      if (status === 'fulfilled') return
    }
    pending = departure(options).catch((error: unknown) => {
      pending = undefined
      throw error
    })
    await pending
  }
  return async (options = {}) => {
    await (options.force === true ? departure(options) : departOnce(options))
    await stop()
  }
}
