/**
 * Merge of the forks of internal refs and pins, by each ref's collector. What a fork retains is first added
 * to the current state, and only then is the fork resolved, so an interrupted merge loses nothing and is
 * repeated.
 */
import { trashEntryOf } from '@cairn/blocks'
import {
  createRefWorklist,
  forkPinTerms,
  type InternalRefKind,
  recordType,
  refsToVisit,
  resolvingForks,
  toRefName
} from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { mergeCredentialFork } from './access/credential-forks.ts'
import type { Buckets } from './api/buckets.ts'
import type { RefRecordView, RefRequest, RefView } from './api/refs.ts'
import { asCairnError } from './base/errors.ts'
import { forEachDespiteFailures } from './base/for-each.ts'
import { runPeriodically } from './base/periodic.ts'
import { createBucketRefs } from './buckets/bucket-refs.ts'
import { createTrashRefs } from './buckets/trash-refs.ts'
import { isCollectorOf } from './claims/collector.ts'
import { type ClaimGroupsDeps, createClaimGroups } from './names/claim-groups.ts'
import { type ForkPinDeps, pinDiscardedFork } from './names/fork-pins.ts'
import { withLossScan } from './names/loss-scan.ts'
import { applyForkedRemoval, mergePinFork, withPutsOfForks } from './names/pin-forks.ts'

type InternalForksDeps = ClaimGroupsDeps & ForkPinDeps

/** Interval between scans for forks, ms. That of the core's scans of refs. */
const SCAN_MS = 2_000

type Fork = RefRecordView & { root: CID }

/** Returns the function that stops the merging. */
export function startForkMerges(shell: InternalForksDeps, buckets: Buckets): () => void {
  const merges: Record<InternalRefKind | 'pin', (name: string) => Promise<void>> = {
    'claim-group': createClaimGroups(shell).reconcile,
    credentials: (name) => merge(shell, name, ({ root }) => mergeCredentialFork(shell, buckets, root)),
    trash: (name) => merge(shell, name, (fork) => mergeTrashEntry(shell, fork)),
    'replication-factor': (name) => merge(shell, name, (fork) => mergeReplicationFactor(shell, fork)),
    async pin(name) {
      // Either side may be void, and the merge would make a new put of it.
      await shell.refs.learnDroppedPins()
      await applyForkedRemoval(shell, await latest(shell, name))
      await merge(shell, name, (fork, current) => mergePinFork(shell, current, fork))
    },
    invite: (name) => merge(shell, name) // both sides say that it was used
  }
  const forked = createRefWorklist()
  const scan = (): Promise<void> =>
    forEachDespiteFailures(refsToVisit(forked, shell.core.refs.table), async ({ entry }) => {
      if (entry.forks.length === 0) forked.ids.delete(entry.id)
      const record = entry.forks.length > 0 ? entry.best?.record : undefined
      if (record?.owner !== shell.claimer.id || !isCollectorOf(shell, record)) return
      const type = recordType(record)
      if (type !== 'name' && type !== 'directory') await shell.during(merges[type](record.name))
    })
  return runPeriodically(SCAN_MS, scan, (error) =>
    shell.log('warn', `a fork was not merged, and will be tried again: ${asCairnError(error).message}`)
  )
}

const latest = ({ refs, claimer }: InternalForksDeps, name: string) =>
  refs.get({ owner: claimer.id, name }, { latest: true })

async function swap(
  { refs, claimer }: InternalForksDeps,
  { name, sequence }: RefRecordView,
  next: RefRequest
) {
  await refs.set(name, { ...next, ifSequence: sequence, settle: true }, claimer, { hasMergedForks: true })
}

async function merge(
  shell: InternalForksDeps,
  name: string,
  add?: (fork: Fork, current: RefView) => Promise<void>
): Promise<void> {
  const before = await latest(shell, name)
  if (before === undefined || before.forks.length === 0) return
  const { forks } = before
  for (const { root, ...fork } of forks) if (root !== undefined) await add?.({ ...fork, root }, before)
  const ref = (await latest(shell, name)) ?? before
  const metadata = resolvingForks(
    recordType(ref) === 'pin' ? withPutsOfForks(ref, forks) : ref.metadata,
    forks
  )
  await swap(shell, ref, { root: ref.root && 'same', metadata })
  if (recordType(ref) === 'pin' && ref.root !== undefined) await shell.claims.releaseReplaced(ref)
}

function isComplete(shell: InternalForksDeps, root: CID): Promise<boolean> {
  return withLossScan(shell, {}, (scan) => scan.add([root]).then(() => scan.count() === 0))
}

/** Both sides give the same numbers to different entries, so the fork's entry moves to a free one. */
async function mergeTrashEntry(shell: InternalForksDeps, fork: Fork): Promise<void> {
  const entry = trashEntryOf(fork)
  if (entry === undefined) return
  const entries = createTrashRefs(shell, createBucketRefs(shell))
  const current = await entries.find(entry.id, true)
  // An entry only grows, with each batch of its edit.
  if (current !== undefined && current.objects >= entry.objects) return
  if (await isComplete(shell, entry.root))
    await entries.write(entry, { before: current?.root, nodes: [], files: [entry.root] }, fork.replicas)
  else {
    const { sequence, replicas } = fork
    const rest = { name: toRefName(entry.name), root: entry.root.bytes, sequence, replicas, lifetimeMs: 0 }
    await pinDiscardedFork(shell, rest)
    shell.log('warn', `trash entry ${entry.id} has lost blocks; see the pin ${forkPinTerms(rest).name}`)
  }
}

/** The higher factor wins. */
async function mergeReplicationFactor(
  shell: InternalForksDeps,
  { name, root, replicas }: Fork
): Promise<void> {
  const ref = await latest(shell, name)
  if (ref === undefined || ref.replicas >= replicas) return
  await swap(shell, ref, { root: (await isComplete(shell, root)) ? root : ref.root, replicas })
}
