/** Startup of the node's disks and their damage reporting. */
import { cidOfKey } from '@cairn/blocks'
import type { BlockKey } from '@cairn/core'
import { blockBuffers, type DisksOptions, openDisks, Watchdog } from '@cairn/store'
import type { NodeOptions } from './api/options.ts'
import { registerReserve } from './base/disk-reserve.ts'
import { type Shutdown, withinLimit } from './base/shutdown.ts'
import type { Startup } from './base/startup.ts'
import { unsignedOwner } from './blocks/claim-versions.ts'
import { gossipedVersion } from './blocks/fingerprint-scheme.ts'
import { openDamageLog, type SelectSurplus } from './health/damage-log.ts'
import { type ScrubTarget, scrubOf } from './health/scrub.ts'
import { retainedByOthers } from './health/surplus-replicas.ts'
import { createProver } from './home/claim-proofs.ts'
import { diskCommands, diskSpecs, layoutFile } from './home/disks.ts'
import type { Settings } from './home/home.ts'
import { openLosses } from './home/loss-history.ts'
import type { Network } from './home/network.ts'
import { disksWithoutSpace, gossipedCapacity } from './home/no-space.ts'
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
  running: Startup<Shell>
}

/** Opens the store. Lost and salvaged blocks are buffered until `opened` reports them to the running node. */
export async function openDisk(parts: DiskParts) {
  const { options, home, settings, known, notes, log, ending, running } = parts
  const lost: [BlockKey, number | undefined][] = []
  const saved: BlockKey[] = []
  /** All damaged blocks. The store counts only those found by the scrub and the monitor, not by reads. */
  let damaged = 0
  const losses = await openLosses(home, (text) => log('warn', text))
  const prover = known && createProver(home.path, known, home.identity)
  if (prover !== undefined) ending.add(() => withinLimit(prover.close()))
  const shared: DisksOptions['store'] = {
    memory: blockBuffers.take,
    counters: parts.counters,
    nowMs: parts.wallClock.plausibleMs, // a tombstone of 1970 would expire as soon as the clock is set
    isCompressing: parts.compression.isOn,
    requestedAtMs: () => running.value?.foregroundAtMs() ?? performance.now(),
    ...(prover && { prove: prover.prove }),
    unsignedOwner: () => running.value && unsignedOwner(running.value),
    onLost: (...one) => {
      damaged++
      losses.record()
      const shell = running.value
      if (shell === undefined) lost.push(one)
      else reportLostBlock(shell, ...one)
    },
    onSaved: (key) => {
      damaged++
      const shell = running.value
      if (shell === undefined) saved.push(key)
      else reportSalvaged(shell, key)
    }
  }
  const report = (level: 'info' | 'error', text: string): void => {
    if (running.value === undefined && !notes.includes(text)) notes.push(text) // the log has no listener yet
    log(level, text)
  }
  let advertised: number | undefined
  const changed = (): void => {
    const shell = running.value
    if (shell === undefined) return
    const capacity = gossipedCapacity(store.usage(), settings.offersNoSpace)
    advertised ??= shell.core.placementRecord.capacity
    if (capacity !== advertised) shell.dispatch({ type: 'describe', metadata: { capacity } })
    advertised = capacity
    shell.changed()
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
      running.value?.changed() // blocks may have been lost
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
    const shell = running.value
    return shell === undefined ? new Set() : await retainedByOthers(shell, candidates)
  }
  const damage = await openDamageLog(home.path, { store, log, selectSurplus })
  ending.add(() => damage.close())
  const isEmptied = known !== undefined && disks.created && store.usage().blocks === 0
  if (isEmptied && !settings.offersNoSpace) notes.push(NEW_STORE)
  const commands = diskCommands(disks, home.path, watchdog)
  const scrubbed: ScrubTarget = {
    heads: (keys) => store.heads(keys),
    usage: () => store.usage(),
    async scrubNow(request) {
      const report = await disks.scrubNow(request)
      await running.get().refs.checkArchive(request?.signal)
      return report
    },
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
    prover,
    scrub: scrubOf(scrubbed, () => running.get().usable(), damage.isSurplus),
    purge: () => disks.purge(),
    scrubStatus: () => ({ ...disks.scrubStatus(), lost: damaged }),
    opened(shell: Shell): void {
      for (const one of lost) reportLostBlock(shell, ...one)
      for (const one of saved) reportSalvaged(shell, one)
      changed()
      void upgrading?.then(() => {
        shell.dispatch({ type: 'describe', metadata: { version: gossipedVersion(shell.network, false) } })
      })
    }
  }
}

/** Reports a corrupt replica, so that the core repairs it and updates its slot's summary. */
function reportLostBlock(shell: Shell, key: BlockKey, replicas = shell.network.replicas): void {
  shell.damage.found(key, replicas)
  shell.dispatch({ type: 'lost', key, replicas })
  shell.changed()
  const reason = 'the copy on this disk was damaged and will be fetched again'
  shell.events.emit({ type: 'block-lost', cid: cidOfKey(key, 'raw'), reason, atMs: Date.now() })
}

/** Records a block salvaged from a lost file, so that the operator learns of the disk fault. */
function reportSalvaged(shell: Shell, key: BlockKey): void {
  shell.damage.found(key, shell.network.replicas)
}
