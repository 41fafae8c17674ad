/** The implementation of the public `CairnNode` interface on top of the node's subsystems. */

import {
  cidOf,
  keyOf,
  type LeaseRenewal,
  type LeaseRenewalRequest,
  parseCid,
  type ScrubStatus
} from '@cairn/blocks'
import type { Client } from '@cairn/client'
import {
  CairnError,
  checkMetadata,
  checkRefName,
  isClaimGroupName,
  LEVEL_MAX,
  leaseHereMs,
  members,
  type PeerId,
  seatHere
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { AccessSync } from './access/access-sync.ts'
import { createCredentialRegistry } from './access/registry.ts'
import { sharedAccessOf } from './access/shared-access.ts'
import { withTokenView } from './access/token-view.ts'
import type { CairnNode } from './api/node.ts'
import type { RefRequest } from './api/refs.ts'
import { VERSION } from './base/version.ts'
import { serveAttendance } from './blocks/attendance.ts'
import { serveDeleteReserve } from './blocks/delete-reserve.ts'
import { serveDownloadHolds } from './blocks/download-holds.ts'
import { claimedReplicas } from './blocks/known-claims.ts'
import { serveReplicaLookup } from './blocks/replica-lookup.ts'
import { checkServed } from './blocks/serving-policy.ts'
import { createBuckets } from './buckets/buckets.ts'
import { startCredentialCopy } from './buckets/credential-copy.ts'
import type { Folds } from './buckets/folds.ts'
import { countBlockCopies } from './claims/block-copies.ts'
import { checkCopiesOfName } from './claims/copy-check.ts'
import { createFiles } from './files/files.ts'
import { clusterOf } from './fsck/cluster.ts'
import { createFsck } from './fsck/fsck.ts'
import { serveFsck } from './fsck/rpc.ts'
import { startSweeps } from './fsck/sweep-schedule.ts'
import { checkup } from './health/checkup.ts'
import { connectivityOf } from './health/connectivity.ts'
import { safetyOfDag } from './health/dag-status.ts'
import { depart } from './health/decommission.ts'
import { expelNode, revokeInvites } from './health/expel.ts'
import { listedNodes } from './health/forget.ts'
import { collectGarbage } from './health/gc.ts'
import { createLinkServers } from './health/link-servers.ts'
import { withLocalFaults } from './health/local-faults.ts'
import { withLossMarks } from './health/loss-marker.ts'
import { lossToken } from './health/loss-token.ts'
import { setCompression, setMinCopies } from './health/network-settings.ts'
import { selectNodes } from './health/node-selectors.ts'
import { nodeUsages, storedTotals } from './health/node-usage.ts'
import { checkPaths } from './health/path-check.ts'
import { peersOf } from './health/peer-list.ts'
import { outlookOf } from './health/reachability.ts'
import { createSafetyReporter } from './health/status.ts'
import { proofOf } from './health/storage-proofs.ts'
import { trafficOf } from './health/traffic.ts'
import type { Claimer } from './home/claim-signer.ts'
import { sealingSecrets } from './home/gatekeeper.ts'
import { isPeerId } from './home/identity.ts'
import { rotatingSealer, type Sealer, sealerOf } from './home/seal.ts'
import { inProcessClient } from './in-process/client.ts'
import { startForkMerges } from './internal-forks.ts'
import { startLossDetection } from './loss-detection.ts'
import { withExpiry } from './names/expiry.ts'
import { nameInline } from './names/inline-create.ts'
import { createInvite } from './names/invites.ts'
import type { LeaseRenewer } from './names/lease-renewal.ts'
import { adoptOrphans, findOrphans } from './names/orphans.ts'
import { createPins, type Pins } from './names/pins.ts'
import { readConfirmingAbsence } from './names/public-read.ts'
import { wantOf } from './names/ref-updates.ts'
import { isSibling, withSiblingNames } from './names/siblings.ts'
import { usageOf } from './names/usage.ts'
import { quotaApi } from './quota/quotas.ts'
import { readCounters } from './shell/counters.ts'
import { lockoutText, ownExclusion } from './shell/exclusion.ts'
import type { Shell } from './shell/shell.ts'
import type { Siblings } from './shell/subsystems.ts'
import { uploadOf } from './upload.ts'

export interface Lifecycle {
  readonly notes: readonly string[]
  readonly closed: CairnNode['closed']
  /** The disks and their scrub. */
  readonly disk: Pick<CairnNode, 'scrub' | 'disks'> & { scrubStatus(): ScrubStatus; purge(): Promise<number> }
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
  serveDeleteReserve(shell)
  serveDownloadHolds(shell)
  serveFsck(shell)
  serveReplicaLookup(shell)
  void closed.then(startSweeps(shell))
  void closed.then(pins.stop)
  const [files, sealer] = [createFiles(shell), networkSealer(shell)]
  const { buckets, foldAll } = createBuckets({ ...shell, refs: ownNames }, shell.claims.uploads.clients)
  void closed.then(startForkMerges(shell, buckets))
  void closed.then(startCredentialCopy(shell))
  const shared = sharedAccessOf(shell, { files, buckets, seal: sealer.seal, open: sealer.unseal })
  const clock = { problem: shell.wallClock.problem, check: shell.wallClock.check }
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
    ...withTokenView({ access: home.access, credentials, shared, ownToken: home.token, closed }),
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
    countCopies: (cids, replicas) => countBlockCopies(shell, cids, replicas),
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

type ApiPart<K extends keyof CairnNode> = Pick<CairnNode, K>

function pinsApi(shell: Shell, pins: Pins): ApiPart<'upload' | 'pins' | 'pin' | 'unpin' | 'usage'> {
  return {
    upload: (upload) => uploadOf(shell, pins, upload),
    pins: pins.list,
    async pin(root, request = {}, { onProgress } = {}) {
      shell.usable()
      const pin = await pins.pinStored(root, request, onProgress)
      shell.locks.review()
      shell.events.emit({ type: 'pin', root, removed: false, atMs: Date.now() })
      return pin
    },
    async unpin(root, selector, { onProgress } = {}) {
      shell.usable()
      await pins.remove(root, selector, onProgress)
      shell.locks.review()
      shell.events.emit({ type: 'pin', root, removed: true, atMs: Date.now() })
    },
    async usage(options) {
      const report = await usageOf(shell, options)
      const [stored, shares] = await Promise.all([storedTotals(shell), shell.quotas?.report()])
      return { ...report, stored, ...(shares?.people && { people: shares.people }) }
    }
  }
}

/**
 * Unnamed data is retained by a ref named after its CID. Pointing that ref elsewhere would release the data,
 * so such names are refused. @throws CairnError BAD_NAME
 */
function refuseCid(name: string, { root }: Pick<RefRequest, 'root'>): void {
  if (root === undefined || root === 'same') return
  const [cid = ''] = name.split('~')
  try {
    parseCid(cid)
  } catch {
    return
  }
  throw new CairnError('BAD_NAME', `${cid} is a CID and cannot be used as a name`, {
    hint: 'choose a name that does not look like a CID'
  })
}

function refsApi(shell: Shell, ownNames: Shell['refs'], siblings: Siblings): CairnNode['refs'] {
  const { refs } = shell
  return {
    get: async (ref, options) => withExpiry(shell, await readConfirmingAbsence(shell, ref, options)),
    async set(name, request, owner = shell.id, { onProgress, brought, restricted } = {}) {
      refuseCid(name, request)
      const by = siblings.signers().find(({ id }) => id === owner) ?? signerOf(shell, owner)
      if (brought !== undefined) return await nameInline(shell, name, { request, by, brought })
      // Any node may update the network's names, so a split vote is resolved automatically.
      return await ownNames.set(name, by === shell ? request : { settle: true, ...request }, by, {
        onProgress,
        restricted
      })
    },
    async draft({ owner, name, ...request }) {
      refuseCid(name, request)
      return await refs.draft(wantOf(owner, checkRefName(name), request))
    },
    propose: refs.propose,
    checkCopies: (ref, check) => checkCopiesOfName(shell, ref, check),
    lossToken: () => lossToken(shell),
    list: async (owner) =>
      (await refs.list(owner, { checkpoints: true })).filter(({ name }) => !isClaimGroupName(name)),
    carried: () => shell.core.refs.table.stored.size
  }
}

type Health = ApiPart<
  | 'connection'
  | 'status'
  | 'statusOf'
  | 'proofOf'
  | 'scrub'
  | 'scrubNetwork'
  | 'gc'
  | 'fsck'
  | 'disks'
  | 'forget'
>

function healthApi(shell: Shell, pins: Pins, lifecycle: Lifecycle, foldAll: Folds['foldAll']): Health {
  const { core, store } = shell
  const { disk } = lifecycle
  const { marker, check } = startLossDetection(shell, { closed: lifecycle.closed, siblings: shell.siblings })
  const safety = createSafetyReporter(shell, check, disk.disks.list)
  const fsck = createFsck(shell)
  const lost = (texts: readonly string[] | undefined) => texts && selectNodes(texts, members(core.membership))
  return {
    connection: () => connectivityOf(shell),
    async status({ without, foretell } = {}) {
      await shell.summariesDelivered() // otherwise a put from a moment ago would not be counted
      const [report, measured, clockProblem] = await Promise.all([
        safety.assess(lost(without), foretell),
        shell.quotas?.report(),
        shell.wallClock.problem()
      ])
      const all = listedNodes(shell) // after the survey, during which a node may have been declared dead
      const local = {
        alive: all.filter(({ state }) => state === 'alive' || state === 'suspect').length,
        members: all.length,
        disks: disk.disks.list()
      }
      const exclusion = ownExclusion(shell)
      return {
        ...withLocalFaults(report, { ...local, exclusion, lockout: lockoutText(shell) }),
        ...(exclusion && { isExcluded: true }),
        id: shell.id,
        name: shell.nameOf(shell.id),
        ...local,
        usage: store.usage(),
        scrub: disk.scrubStatus(),
        walkedMs: shell.losses.walkedMs,
        collectionPause: shell.losses.collectionPause,
        damage: shell.damage.status(),
        connection: connectivityOf(shell),
        forecast: safety.forecast(),
        protocol: core.roster && { level: LEVEL_MAX, supported: LEVEL_MAX, heldBackBy: [] },
        leaseMs: leaseHereMs(core),
        ...(clockProblem && { clockProblem }),
        ...(measured && { seat: seatHere(core), ...measured })
      }
    },
    async statusOf(root, { replicas, without, ...options } = {}) {
      shell.usable()
      const wanted = replicas ?? (await wantedOf(shell, pins, root))
      return await safetyOfDag(shell, root, { ...options, wanted, without: lost(without) })
    },
    async proofOf(root, options = {}) {
      shell.usable()
      const wanted = await wantedOf(shell, pins, root)
      return await proofOf(shell, root, { ...options, wanted })
    },
    ...withLossMarks(shell, disk.disks, marker),
    scrub: disk.scrub,
    scrubNetwork: (options = {}) => shell.scrubs.run(options),
    gc: (options) =>
      collectGarbage(
        { ...shell, purge: disk.purge, foldAll, release: (waitMs) => clusterOf(shell).release(waitMs) },
        options
      ),
    async fsck(options) {
      const report = await fsck(options)
      if (report.missing > 0) shell.losses.record() // so that status finds them too
      return report
    }
  }
}

/** The replication factor of a root. A pin may want more than is claimed yet, and a name has no pin. */
async function wantedOf(shell: Shell, pins: Pins, root: CID): Promise<number> {
  const known = [await pins.replicasOf(root), await claimedReplicas(shell, keyOf(root))]
  return Math.max(...known.map((replicas = 0) => replicas)) || shell.network.replicas
}

function flowOf({ uploads, transport, reads, core }: Shell): ReturnType<CairnNode['flow']> {
  return {
    puttingBytes: uploads.held().bytes,
    ...transport.flow(),
    repaired: reads.repaired(),
    asked: { ...core.fetches.requestCounts }
  }
}

/** Concurrent callers share one decommissioning. A forced leave does not wait for it. */
function leaving(shell: Shell, stop: Lifecycle['stop']): CairnNode['leave'] {
  let pending: Promise<void> | undefined
  return async (options = {}) => {
    if (options.force === true) await depart(shell, options)
    else {
      pending ??= depart(shell, options).finally(() => {
        pending = undefined
      })
      await pending
    }
    await stop()
  }
}

/** @throws CairnError FORBIDDEN */
function signerOf(shell: Shell, owner: PeerId): Pick<Claimer, 'id' | 'crypto'> {
  if (owner === shell.id) return shell
  if (shell.claimer.shared && owner === shell.claimer.id) return shell.claimer
  throw new CairnError('FORBIDDEN', `this node does not have the key of ${owner}`, {
    hint: 'sign with that key: add --key NAME'
  })
}
