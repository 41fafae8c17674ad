/** The part of `CairnNode` for the status, the checks and garbage collection. */
import { keyOf, type ScrubStatus } from '@cairn/blocks'
import { leaseHereMs, members, seatHere } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { forgetNode } from './admin/forget.ts'
import type { CairnNode } from './api/node.ts'
import { claimedReplicas } from './blocks/known-claims.ts'
import type { Folds } from './buckets/folds.ts'
import { clusterOf } from './fsck/cluster.ts'
import { createFsck } from './fsck/fsck.ts'
import { connectivityOf } from './health/connectivity.ts'
import { safetyOfDag } from './health/dag-status.ts'
import { collectGarbage } from './health/gc.ts'
import { withLocalFaults } from './health/local-faults.ts'
import { withLossMarker } from './health/loss-marker.ts'
import { selectNodes } from './health/node-selectors.ts'
import { createSafetyReporter } from './health/status.ts'
import { proofOf } from './health/storage-proofs.ts'
import { startLossDetection } from './loss-detection.ts'
import type { Pins } from './names/pins.ts'
import { lockoutText, ownExclusion } from './shell/exclusion.ts'
import { listedNodes } from './shell/node-list.ts'
import type { Shell } from './shell/shell.ts'

export interface HealthParts {
  readonly closed: CairnNode['closed']
  /** The disks and their scrub. */
  readonly disk: Pick<CairnNode, 'scrub' | 'disks'> & { scrubStatus(): ScrubStatus; purge(): Promise<number> }
}

type Health = Pick<
  CairnNode,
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

export function healthApi(
  shell: Shell,
  pins: Pins,
  lifecycle: HealthParts,
  foldAll: Folds['foldAll']
): Health {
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
    ...withLossMarker(shell, { disks: disk.disks, forget: (id) => forgetNode(shell, id) }, marker),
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
