/**
 * Node startup: `createNode` opens a data directory, joins or creates its network, and runs the core until it
 * is stopped. The node is embeddable: it handles no signals, prints nothing and never exits the process. It
 * reports through `events`.
 */

import {
  CairnError,
  type CoreAction,
  type CoreEvent,
  configure,
  DEFAULTS,
  dialRoutes,
  isError,
  observersOf,
  shortestRoundTripMs
} from '@cairn/core'
import { type AccessSync, startAccessSync } from './access/access-sync.ts'
import type { CairnNode, NodeEvent } from './api/node.ts'
import type { NodeOptions } from './api/options.ts'
import { broadcast } from './base/broadcast.ts'
import { asCairnError } from './base/errors.ts'
import { withoutRepeats } from './base/log-throttle.ts'
import { createShutdown, type Shutdown, STOPPED, withinLimit } from './base/shutdown.ts'
import { createStartup, type Startup } from './base/startup.ts'
import { tuneV8 } from './base/v8-tuning.ts'
import { firstSummaries } from './blocks/fingerprint-scheme.ts'
import { createCairnNode } from './cairn-node.ts'
import type { ByteChannel } from './channels/channel.ts'
import { resolveNames } from './channels/resolve.ts'
import { coreOf } from './core-setup.ts'
import { openDisk } from './disk.ts'
import { transportEvents } from './events.ts'
import { measureClocks } from './health/clock-skew.ts'
import { recordFirstContact } from './health/lease-watch.ts'
import { openWallClock } from './health/wall-clock.ts'
import { withBacklog } from './home/backlog-store.ts'
import { createBlockBacklog } from './home/block-backlog.ts'
import { claimerOf } from './home/claim-signer.ts'
import { createEgress, type Egress, persistEgress } from './home/egress-limit.ts'
import { type Home, openHome, type Settings } from './home/home.ts'
import { cryptoOf, type Identity } from './home/identity.ts'
import { MEMORY_HOME, memoryHome } from './home/memory.ts'
import { openMirrorFiles } from './home/mirror-files.ts'
import { isAmongFriends, isPublic } from './home/network.ts'
import { openCompressionSetting, openMinCopiesSetting } from './home/network-settings.ts'
import { storeWithoutSpace } from './home/no-space.ts'
import { checkArrays, checkOptions } from './home/options.ts'
import { openRefFiles } from './home/ref-files.ts'
import {
  checkMaxOffline,
  maxOfflineMsOf,
  networkToMake,
  resolveSettings,
  savedMembers,
  stableListen,
  warnIfIgnored
} from './home/startup-settings.ts'
import { openUploadRate } from './home/upload-rate.ts'
import { openLockFile } from './locks/lock-file.ts'
import { batchesOfOldTable } from './migrations/inventory-table.ts'
import { awaitHandover } from './names/join-handover.ts'
import { openSiblings } from './names/sibling-keys.ts'
import type { BulkServer } from './net/bulk-server.ts'
import {
  createDiscoveredPeers,
  joinNetwork,
  mustBeDialled,
  otherSeeds,
  reachedContacts
} from './net/joining.ts'
import { syncLedgers } from './net/ledger-sync.ts'
import { timeoutFactorOf } from './net/timeouts.ts'
import { openTransport } from './net/transport.ts'
import { goOnline, serveRequests, startParticipating, startRenewal, syncWith } from './participation.ts'
import { perform } from './perform.ts'
import { followLedger, openPrivateAdmission, refusalAt } from './private-network.ts'
import { takeSavedAccounts } from './quota/saved-accounts.ts'
import { type SubsystemFiles, serverOnceRunning, startShell } from './running.ts'
import type { OpenedResources } from './runtime.ts'
import { countingCrypto, countingResponder, countPunch, createCounters } from './shell/counters.ts'
import type { PrivateNetwork } from './shell/runtime.ts'
import type { Shell } from './shell/shell.ts'
import { openSleepFiles } from './sleep/sleep-files.ts'

/** Limit on events buffered before the core exists, from connections made while joining. */
const EARLY_EVENTS_MAX = 1_000
/** Startup note for a data directory that every user of the machine can read. */
const NOT_PRIVATE =
  "other users of this machine can read this node's keys, because its disk has no file modes (FAT, exFAT): " +
  'mount it with umask=077, or put the data directory on another disk'

/**
 * Starts a node. An existing data directory rejoins its network. A new one creates a network (private unless
 * `create.open`), or joins one through `join` or mDNS. The home `:memory:` is for tests: it defaults to one
 * replica and is removed when the node stops.
 *
 * @throws CairnError BAD_CONFIG, LOCKED, NEWER_VERSION, PORT_IN_USE, BAD_INVITE, WRONG_NETWORK, WRONG_SECRET,
 * WRONG_VERSION, UNREACHABLE, STORE_DAMAGED
 */
export function createNode(input: NodeOptions): Promise<CairnNode> {
  return createNodeWith(input, {})
}

/** Fault injection hooks, for testing how other nodes cope with a misbehaving one. */
export interface FaultHooks {
  onRunning?: (shell: Shell) => void
  /** Called for each request. */
  serve?: (honest: BulkServer) => BulkServer
  wrapDispatch?: (dispatch: Shell['dispatch']) => Shell['dispatch']
  wrapChannel?: (channel: ByteChannel) => ByteChannel
  perform?: (shell: Shell, action: CoreAction) => void
}

/** Starts a node with fault injection. For tests only. */
export async function createNodeWith(input: NodeOptions, hooks: FaultHooks): Promise<CairnNode> {
  checkArrays()
  const options = checkOptions(input, Object.keys(DEFAULTS))
  checkConfig(options.config)
  if (options.tuneV8 === true) tuneV8()
  const ending = createShutdown()
  try {
    const home = await openHome(await pathOf(options.home, ending))
    ending.add(() => home.release())
    return await start(options, home, ending, hooks)
  } catch (cause) {
    await ending.end().catch(() => undefined) // the caller must get the first error
    throw cause
  }
}

async function pathOf(home: string, ending: Shutdown): Promise<string> {
  if (home !== MEMORY_HOME) return home
  const { path, remove } = await memoryHome()
  ending.add(remove)
  return path
}

function checkConfig(config: NodeOptions['config']): void {
  try {
    configure(config)
  } catch (cause) {
    if (!isError(cause, 'RangeError')) throw cause
    throw new CairnError('BAD_CONFIG', `config: ${cause.message}`, {
      cause,
      hint: 'omit the setting to use the default'
    })
  }
}

async function start(
  options: NodeOptions,
  home: Home,
  ending: Shutdown,
  hooks: FaultHooks
): Promise<CairnNode> {
  const notices: string[] = home.isPrivate ? [] : [NOT_PRIVATE]
  const known = await home.network()
  const created = known ?? networkToMake(options)
  warnIfIgnored(options, known, notices)
  const { credentials, addresses: input } = joinNetwork.credentials(created, options.join)
  const expected = { hasNetworkId: credentials.id !== undefined, isDiscovering: options.mdns === true }
  const isPersonal = credentials.personal === true || isPublic(credentials)
  const settings = await resolveSettings(options, { home, notes: notices, isPersonal })
  const members = await savedMembers(home, notices)
  const syncedAccess = await home.syncedAccess()
  const events = broadcast<NodeEvent>((count) => {
    return { type: 'log', level: 'warn', text: `${count} events were dropped: read faster`, atMs: Date.now() }
  })
  ending.add(async () => events.end())
  const early = earlyEvents()
  const log = logOf(events, ending)
  const running = createStartup<Shell>()
  const counters = createCounters()
  const compression = await openCompressionSetting(home.path, notices)
  const minCopies = await openMinCopiesSetting(home.path, notices)
  const wallClock = await openWallClock({
    home: home.path,
    log,
    measure: async (count) => (running.value?.claimer.shared ? await measureClocks(running.value, count) : [])
  })
  const disk = await openDisk({
    wallClock,
    counters,
    compression,
    options,
    home,
    settings,
    known,
    notes: notices,
    log,
    ending,
    running
  })
  const { store, damage, scrub } = disk
  const summaries = known ? [await firstSummaries(store, known, disk.upgrading !== undefined)] : []
  const found = createDiscoveredPeers()
  // runs after the last write
  ending.add(async () => running.value?.quotas && withinLimit(running.value.quotas.save()))
  // runs after the transport has closed, so that no new work arrives
  ending.add(async () => running.value && withinLimit(running.value.drained()))
  const rpcHandlers: Shell['rpcHandlers'] = new Map()
  const cryptoFor = (key: Identity) => countingCrypto(cryptoOf(key), counters)
  const crypto = cryptoFor(home.identity)
  const privateAdmission = await openPrivateAdmission(credentials, { home, log, wallClock, running })
  const on = transportEvents({
    dispatch: early.dispatch,
    log,
    retain: events.retain,
    found,
    crypto,
    running
  })
  let privateNetwork: PrivateNetwork | undefined
  let accessSync: AccessSync | undefined
  const transport = await openTransport({
    privateKey: home.identity.privateKey,
    listen: settings.listen,
    advertise: settings.advertise,
    admission: credentials,
    privateAdmission,
    local: settings.local,
    mdns: options.mdns ?? false,
    timeoutFactor: timeoutFactorOf(options.config),
    bulkPort: options.bulkPort,
    ...membershipPorts(running),
    egress: () => running.value?.egress,
    on: {
      ...on,
      punched: (outcome) => countPunch(counters, outcome),
      connected(peer, at) {
        on.connected(peer, at)
        privateNetwork?.sync.connected(peer)
        if (running.value !== undefined) syncWith(running.value, peer)
        void accessSync?.exchange([peer])
      }
    },
    responderOf: (subject) => countingResponder(rpcHandlers.get(subject), counters),
    bulk: serverOnceRunning(() => hooks.serve?.(running.get().blockServer) ?? running.get().blockServer),
    ...(hooks.wrapChannel === undefined ? {} : { wrapChannel: hooks.wrapChannel })
  })
  ending.add(() => withinLimit(transport.close()))
  const gatekeeper = privateAdmission?.gatekeeper
  privateNetwork = privateAdmission && {
    ...privateAdmission,
    formerNames: new Map(),
    sync: syncLedgers(privateAdmission.gatekeeper, transport, rpcHandlers)
  }
  notices.push(...transport.notes)
  const setUploadRate = await openUploadRate(home.path, transport.uplink, notices, options.uploadRate)
  // Without a network id, whichever network answers at a seed would be joined.
  const contacts = [...input, ...(expected.hasNetworkId ? otherSeeds(settings.seeds, transport) : [])]
  const addresses = isPublic(credentials) ? await resolveNames(contacts) : contacts
  const contact = {
    ...expected,
    awaitsDial: privateAdmission !== undefined && mustBeDialled(addresses, transport)
  }
  const network = created ?? (await joinNetwork.firstContact(transport, addresses, found, contact))
  checkMaxOffline(settings, network)
  const backlog = createBlockBacklog(store, {
    log,
    stored(keys) {
      running.value?.dispatch({ type: 'stored', keys })
      running.value?.changed()
    }
  })
  const logError = (level: 'error', text: string) =>
    running.value === undefined ? notices.push(text) : log(level, text)
  const openRefs = () => openRefFiles(home.path, network.id, crypto, logError, backlog, counters)
  const refFiles = await (disk.prover?.openingRefs(openRefs) ?? openRefs())
  ending.add(() => withinLimit(refFiles.close()))
  const reading = { network: network.id, crypto, log }
  const mirrorFiles = await openMirrorFiles(home.path, reading)
  const claimer = await claimerOf(network, home.identity, cryptoFor)
  const siblings = await openSiblings({ home, network })
  const joins = created === undefined && claimer.shared
  if (known === undefined) settings.expectsDirectory = joins || undefined
  if (known === undefined && isAmongFriends(network)) settings.inviter = input[0]?.split('/p2p/').at(-1)
  const directory = { joined: settings.expectsDirectory === true }
  const refOptions = { ...refFiles.options, shared: claimer.shared ? claimer.id : undefined, directory }
  const founds = known === undefined && created !== undefined
  const core = coreOf({ options, settings, network, home, transport, disk, crypto, refs: refOptions, founds })
  await home.saveSettings({ ...settings, listen: stableListen(settings.listen, transport.ports()) })
  if (known === undefined && !joins) await Promise.all([compression.initialize(), minCopies.initialize()])
  // Gossip saves the members later. A node that was killed before that would start alone for good.
  if (created === undefined) await home.saveMembers(reachedContacts(addresses, transport))
  if (known === undefined) await home.saveNetwork(network)
  await recordFirstContact({ home, network })
  await wallClock.save()
  ending.add(wallClock.save)

  const warn = (text: string) => (running.value === undefined ? notices.push(text) : log('warn', text))
  const sleepSettings = { maxOfflineMs: maxOfflineMsOf(settings, network), isIntact: disk.isIntact }
  const sleepFiles = await openSleepFiles(home.path, sleepSettings, warn, batchesOfOldTable)
  ending.add(() => withinLimit(sleepFiles.table.close()))
  const lockOptions = { home: home.path, self: home.identity.id, network: network.id, crypto, warn }
  const { latestLoss } = disk.losses.history
  const files: SubsystemFiles = {
    siblings,
    sleep: sleepFiles,
    refs: refFiles,
    mirrors: mirrorFiles,
    locks: isAmongFriends(network) ? await openLockFile(lockOptions) : undefined,
    accounts: network.personal ? await takeSavedAccounts(home.path, latestLoss, warn) : undefined,
    nodeNames: new Map(members.map(({ id, name }) => [id, name]))
  }
  const logged = withBacklog(store, backlog)
  const resources: OpenedResources = {
    crypto,
    claimer,
    secrets: secretsOf(options),
    home,
    network,
    compression,
    minCopies,
    setUploadRate,
    core,
    wallClock,
    events,
    counters,
    log,
    transport,
    rpcHandlers,
    egress: egressOf({ home, settings, log, ending }),
    privateNetwork,
    store: settings.offersNoSpace ? storeWithoutSpace(logged) : logged,
    damage,
    losses: disk.losses
  }
  const shell = startShell(resources, files, {
    ending,
    scrub,
    mayMapPorts: settings.portMapping !== false,
    perform: hooks.perform ?? perform,
    wrapDispatch: hooks.wrapDispatch
  })
  running.value = shell
  hooks.onRunning?.(shell)
  const learning = serveRequests(shell)
  followLedger(shell)
  early.opened(shell.dispatch)
  disk.opened(shell)
  const admitted = members.filter(({ id }) => gatekeeper?.admits(id) !== false)
  goOnline(shell, ending, { members: admitted, summaries: summaries.splice(0), addresses })
  accessSync = startAccessSync(shell, syncedAccess)
  const { stop: stopSync } = accessSync
  ending.add(() => withinLimit(stopSync()))
  void accessSync.exchange(transport.connectedPeers())
  void shell.quotas?.exchangeSiblings(transport.connectedPeers())
  await startParticipating(shell, ending)
  if (joins) await withinLimit(learning) // so that the first writes through this node obey the settings
  const unfinished = joins ? await awaitHandover(shell) : undefined
  if (unfinished !== undefined) notices.push(unfinished)
  const refusal = known && (await refusalAt(input, shell))
  if (refusal !== undefined) notices.push(refusal)
  const secrets = typeof options.secrets === 'function' ? [] : options.secrets
  const renewer = await startRenewal(shell, ending, created === undefined)
  return createCairnNode(shell, {
    notes: notices,
    closed: ending.closed,
    disk,
    stop: () => shell.refs.logs.stop(ending.end),
    secrets,
    accessSync,
    renewer
  })
}

function logOf(events: Shell['events'], ending: Shutdown): Shell['log'] {
  const emitLine = withoutRepeats(
    (level, text) => events.emit({ type: 'log', level, text, atMs: Date.now() }),
    () => performance.now()
  )
  return (level, text) => {
    // Nobody listens during the start. A line from then must not suppress its repetition.
    const isInterruption = level === 'warn' && ending.hasStarted() && text.includes(STOPPED)
    if (events.listeners() > 0 && !isInterruption) emitLine(level, text)
  }
}

/** What the transport asks of the core's membership. Until the node runs, it knows nothing. */
function membershipPorts(running: Startup<Shell>) {
  const membership = () => running.value?.core.membership
  return {
    routesTo(peer, at) {
      const known = membership()
      return known && dialRoutes(known, peer, at)
    },
    observers() {
      const known = membership()
      return known ? observersOf(known) : []
    },
    isBehindNat: () => membership()?.reach.isHidden === true,
    shortestRttMs(peer) {
      const known = membership()
      return known && shortestRoundTripMs(known.probing.roundTrips, peer)
    }
  } satisfies Partial<Parameters<typeof openTransport>[0]>
}

interface EgressParts extends Pick<Shell, 'home' | 'log'> {
  settings: Settings
  ending: Shutdown
}

/** Creates the egress counters and persists them in the data directory. */
function egressOf({ home, settings, log, ending }: EgressParts): Egress {
  const egress = createEgress(home.egressHours, settings.lend ?? {})
  ending.add(
    persistEgress(egress, {
      save: home.saveEgress,
      failed: (cause) => log('warn', `could not save the upload counters: ${asCairnError(cause).message}`)
    })
  )
  return egress
}

/** Buffers events until the core exists. */
function earlyEvents() {
  const waiting: CoreEvent[] = []
  let to = (event: CoreEvent): void => {
    if (waiting.length < EARLY_EVENTS_MAX) waiting.push(event)
  }
  return {
    dispatch: (event: CoreEvent): void => to(event),
    opened(dispatch: (event: CoreEvent) => void): void {
      to = dispatch
      for (const event of waiting.splice(0)) dispatch(event)
    }
  }
}

/** Caches the secrets once there are any, because every block of an encrypted bucket needs them. */
function secretsOf({ secrets = [] }: NodeOptions): Shell['secrets'] {
  let known: readonly Uint8Array[] = typeof secrets === 'function' ? [] : secrets
  return async ({ reload = false } = {}) => {
    if ((reload || known.length === 0) && typeof secrets === 'function') known = await secrets()
    return known
  }
}
