/** Startup of the node's disks and their damage reporting. */
import type { BlockKey } from '@cairn/core'
import { blockBuffers, type DisksOptions, openDisks, Watchdog } from '@cairn/store'
import type { NodeOptions } from './api/options.ts'
import { registerReserve } from './base/disk-reserve.ts'
import { type Shutdown, withinLimit } from './base/shutdown.ts'
import { unsignedOwner } from './blocks/claim-versions.ts'
import { gossipedVersion } from './blocks/fingerprint-scheme.ts'
import { openDamageLog, type SelectSurplus } from './health/damage-log.ts'
import { type ScrubTarget, scrubOf } from './health/scrub.ts'
import { retainedByOthers } from './health/surplus-replicas.ts'
import { proverOf } from './home/claim-proofs.ts'
import { diskCommands, diskSpecs, layoutFile } from './home/disks.ts'
import type { Settings } from './home/home.ts'
import { openLosses } from './home/loss-history.ts'
import type { Network } from './home/network.ts'
import { disksWithoutSpace, gossipedCapacity } from './home/no-space.ts'
import { reportLostBlock, reportSalvaged } from './running.ts'
import type { Shell } from './shell/shell.ts'

/** Startup note for a data directory that has a network but no store. */
const NEW_STORE =
  'the store is empty although this node has run before; its blocks will be fetched from the other nodes'

/**
 * Startup note for a store that was copied or restored from a backup. It gets a new id, and all its data
 * counts as unverified. Anti-entropy handles missing and surplus replicas; `net/duplicate-identity.ts`
 * detects two processes with one identity.
 */
const COPIED_STORE =
  'the store was copied or restored from a backup; it will be scrubbed and synchronized with the other ' +
  'nodes. Do not run the original as well'

interface DiskParts extends Pick<Shell, 'home' | 'log' | 'counters' | 'compression' | 'wallClock'> {
  options: Pick<NodeOptions, 'capacity' | 'disks' | 'indexDir'>
  settings: Settings
  /** The network stored by an earlier start. */
  known: Network | undefined
  notes: string[]
  ending: Shutdown
  /** The running node, or undefined while it starts. */
  shell(): Shell | undefined
  /** The running node. @throws CairnError BUSY while it starts */
  getShell(): Shell
}

/** Opens the store. Lost and salvaged blocks are buffered until `opened` reports them to the running node. */
export async function openDisk(parts: DiskParts) {
  const { options, home, settings, known, notes, log, ending, shell, getShell } = parts
  const lost: [BlockKey, number | undefined][] = []
  const saved: BlockKey[] = []
  /** All damaged blocks. The store counts only those found by the scrub and the monitor, not by reads. */
  let damaged = 0
  const losses = await openLosses(home, (text) => log('warn', text))
  const shared: DisksOptions['store'] = {
    memory: blockBuffers.take,
    counters: parts.counters,
    nowMs: parts.wallClock.plausibleMs, // a tombstone of 1970 would expire as soon as the clock is set
    isCompressing: parts.compression.isOn,
    ...(known && { prove: proverOf(home.path, known, home.identity) }),
    unsignedOwner: () => shell() && unsignedOwner(getShell()),
    onLost: (...one) => {
      damaged++
      losses.record()
      const running = shell()
      if (running === undefined) lost.push(one)
      else reportLostBlock(running, ...one)
    },
    onSaved: (key) => {
      damaged++
      const running = shell()
      if (running === undefined) saved.push(key)
      else reportSalvaged(running, key)
    }
  }
  const report = (level: 'info' | 'error', text: string): void => {
    if (shell() === undefined && !notes.includes(text)) notes.push(text) // the log has no listener yet
    log(level, text)
  }
  let advertised: number | undefined
  const changed = (): void => {
    const running = shell()
    if (running === undefined) return
    const capacity = gossipedCapacity(store.usage(), settings.offersNoSpace)
    advertised ??= running.core.placementRecord.capacity
    if (capacity !== advertised) running.dispatch({ type: 'describe', metadata: { capacity } })
    advertised = capacity
    running.changed()
  }
  const disks = await openDisks({
    ...(await layoutFile(home)),
    store: shared,
    capacity: { bytes: settings.capacity, isConfigured: (options.capacity ?? 0) > 0 },
    ...diskSpecs(options),
    onChange: () => queueMicrotask(changed), // not in the middle of a change, or of a step of the core
    onNote: (text) => report('info', text),
    onCopied: () => report('info', COPIED_STORE),
    onError: (error) => {
      report('error', error.message)
      losses.record()
      shell()?.changed() // blocks may have been lost
    }
  })
  const { store, upgrading } = disks
  ending.add(() => store.close())
  const storesState = () => ({ stores: disks.identities, blocks: store.usage().blocks })
  const isIntact = losses.opened(storesState())
  ending.add(() => withinLimit(losses.close(storesState())))
  const watchdog = new Watchdog(home.path)
  watchdog.onHang(({ message }) =>
    log('error', `${message}: this node cannot vote or update names meanwhile`)
  )
  watchdog.start()
  registerReserve(home.path, () => disks.releaseBallast(), watchdog)
  const selectSurplus: SelectSurplus = async (candidates) => {
    const running = shell()
    return running === undefined ? new Set() : await retainedByOthers(running, candidates)
  }
  const damage = await openDamageLog(home.path, { store, log, selectSurplus })
  ending.add(() => damage.close())
  const isEmptied = known !== undefined && disks.created && store.usage().blocks === 0
  if (isEmptied && !settings.offersNoSpace) notes.push(NEW_STORE)
  const commands = diskCommands(disks, home.path, watchdog)
  const scrubbed: ScrubTarget = {
    heads: (keys) => store.heads(keys),
    usage: () => store.usage(),
    scrubNow: (request) => disks.scrubNow(request),
    scrubStatus: () => disks.scrubStatus()
  }
  return {
    store,
    identity: disks.identity,
    upgrading,
    disks: settings.offersNoSpace ? disksWithoutSpace(commands) : commands,
    damage,
    losses,
    isIntact,
    scrub: scrubOf(scrubbed, () => getShell().usable(), damage.isSurplus),
    purge: () => disks.purge(),
    scrubStatus: () => ({ ...disks.scrubStatus(), lost: damaged }),
    opened(running: Shell): void {
      for (const one of lost) reportLostBlock(running, ...one)
      for (const one of saved) reportSalvaged(running, one)
      changed()
      void upgrading?.then(() => {
        running.dispatch({ type: 'describe', metadata: { version: gossipedVersion(running.network, false) } })
      })
    }
  }
}
