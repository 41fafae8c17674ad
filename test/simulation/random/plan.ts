/**
 * The plan of a seed: a network, and some episodes. Each seed leaves out some kinds of work, so that the
 * others meet more often (swarm testing, Groce et al. 2012). The fourth episode is about a command that
 * deletes or replaces data, and meets whatever the others have left.
 */
import { createRandom, type Random } from '../machine/random.ts'
import { archiveEpisode } from './archive-faults.ts'
import { destructiveEpisodesOf } from './destructive-episodes.ts'
import { droppedPins } from './drop-episodes.ts'
import { type Draws, doWork, type Episode, OVERLAP_GAPS_MS } from './episode-parts.ts'
import { episodesOf } from './episodes.ts'
import { mirrorEpisodesOf } from './mirror-episodes.ts'
import {
  BACKUP,
  FOLDERS,
  KEYS,
  type NetworkPlan,
  type NodePlan,
  type Plan,
  SMALL_CAPACITY,
  type Step,
  type Work
} from './steps.ts'
import { drawVariant } from './variants.ts'
import { drawFrom, type Weighted } from './weighted.ts'

const EPISODES = 4
/** The share of the plans that get one more episode, with a mirror. Full disks have no space for one. */
const MIRROR_SHARE = 0.15
/** The share of the plans of private networks that end with the drop of removed pins. */
const DROP_SHARE = 0.3
/** The share of the plans that end with the loss of an archive of pins. */
const ARCHIVE_SHARE = 0.15
/** The share of the kinds of work that a seed uses. */
const WORK_SHARE = 0.6
/** Objects below 16 KiB travel with their commit, those up to 128 KiB may, and larger ones never do. */
const OBJECT_BYTES = [2_000, 40_000, 140_000]
/** In a private network. The CPU time of a run grows with the square of this number. */
const STORING_NODES = [2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 4, 5, 6]

type DrawWork = (random: Random) => Work

const CHANGES = ['none', 'one-file', 'one-file', 'edits', 'edits', 'revert'] as const

const object = (random: Random) => ({ key: random.pick(KEYS), bytes: random.pick(OBJECT_BYTES) })

/** Every seed has these. */
const BASIC_WORK: Weighted<DrawWork> = [
  [5, ({ pick }) => ({ type: 'put', name: pick(FOLDERS), change: pick(CHANGES) })],
  [1, () => ({ type: 'status' })]
]

const ANY_NETWORK_WORK: Weighted<DrawWork> = [
  [5, ({ pick }) => ({ type: 'backup', change: pick(CHANGES) })],
  [2, ({ pick }) => ({ type: 'remove', name: pick(FOLDERS) })],
  [2, ({ pick }) => ({ type: 'pin', name: pick(FOLDERS) })],
  [2, ({ pick }) => ({ type: 'pin-untitled', name: pick([...FOLDERS, BACKUP]) })],
  [3, ({ pick }) => pick<Work>([{ type: 'put-unnamed', change: pick(CHANGES) }, { type: 'unpin' }])],
  [1, ({ pick }) => ({ type: 'raise-keep', name: pick(FOLDERS) })],
  [2, ({ pick }) => ({ type: pick(['rollback', 'rollback', 'ref-set']), name: pick(FOLDERS) })],
  [2, () => ({ type: 'share', name: FOLDERS[0]! })],
  [2, ({ pick }) => pick<Work>([{ type: 'put-expiring' }, { type: 'pin-expiring', name: FOLDERS[0]! }])],
  [1.5, ({ pick }) => ({ type: pick(['schedule', 'schedule', 'interrupted-backup']) })],
  [1, () => ({ type: 'remove-backup' })],
  [0.2, ({ pick }) => ({ type: 'put', name: pick(FOLDERS), change: 'large' })],
  [2, ({ pick }) => ({ type: pick(['gc', 'gc', 'scrub']) })]
]

const BUCKET_WORK: Weighted<DrawWork> = [
  [6, (random) => ({ type: 's3-put', ...object(random) })],
  [3, (random) => ({ type: random.pick(['s3-multipart', 's3-parts', 's3-abort']), ...object(random) })],
  [3, (random) => ({ type: random.pick(['s3-race', 's3-race', 's3-elsewhere']), ...object(random) })],
  [3, (random) => ({ type: random.pick(['s3-version', 's3-version', 's3-lock']), ...object(random) })],
  [4, (random) => ({ type: 'library-put', ...object(random) })],
  [2, ({ pick }) => ({ type: pick(['s3-copy', 's3-copy', 's3-copy-part']), key: pick(KEYS) })],
  [1, ({ pick }) => ({ type: 's3-get', key: pick(KEYS) })],
  [2, ({ pick }) => ({ type: pick(['s3-delete', 's3-delete-many', 'skip-trash']), key: pick(KEYS) })],
  [2, ({ pick }) => pick<Work>([{ type: 'trash', key: pick(KEYS) }, { type: 'untrash' }])],
  [1, () => ({ type: 's3-expiring' })]
]

const PRIVATE_NETWORK_WORK: Weighted<DrawWork> = [
  [3, ({ pick }) => ({ type: pick(['set-keep', 'set-keep', 'set-replicas', 'set-compression']) })],
  [1, () => ({ type: 'trash-backup' })],
  [1, () => ({ type: 'fsck' })]
]

const SECOND_MACHINE_WORK: Weighted<DrawWork> = [
  [1, () => ({ type: 'backup-elsewhere' })],
  [1, ({ pick }) => ({ type: 'backup-race', afterMs: pick(OVERLAP_GAPS_MS) })]
]

const WORK_BY_KIND: Record<NetworkPlan['kind'], Weighted<DrawWork>> = {
  private: [...ANY_NETWORK_WORK, ...SECOND_MACHINE_WORK, ...PRIVATE_NETWORK_WORK],
  friends: [
    ...ANY_NETWORK_WORK,
    ...SECOND_MACHINE_WORK,
    [4, ({ pick }) => ({ type: pick(['meddle', 'meddle', 'remove-backup', 'trash-backup']) })]
  ],
  public: ANY_NETWORK_WORK
}

function kindsOfWorkIn({ kind, buckets, hasOtherPerson }: NetworkPlan, random: Random): Weighted<DrawWork> {
  const optional = [...WORK_BY_KIND[kind], ...(buckets === 'none' ? [] : BUCKET_WORK)]
  const others: Weighted<DrawWork> = hasOtherPerson ? [[5, () => ({ type: 'other-person' })]] : []
  return [...BASIC_WORK, ...others, ...optional.filter(() => random.fraction() < WORK_SHARE)]
}

const SUBSTITUTE_WORK: Weighted<DrawWork> = [
  [3, () => ({ type: 'update-if' })],
  [2, ({ pick }) => ({ type: 'car-import', isIncremental: pick([false, true]) })]
]
/** The share of the seeds that have such work, and the share of their work that it replaces. */
const SUBSTITUTE_SHARE = 1 / 3

/** It has random numbers of its own, so it changes no other draw of a seed. */
function substitutionOf(seed: number): (drawn: Work) => Work {
  const random = createRandom(`${seed} substitutes`)
  const share = random.fraction() < SUBSTITUTE_SHARE ? SUBSTITUTE_SHARE : 0
  return (drawn) => (random.fraction() < share ? drawFrom(SUBSTITUTE_WORK, random)(random) : drawn)
}

const KINDS: Weighted<NetworkPlan['kind']> = [
  [6, 'private'],
  [2, 'friends'],
  [1, 'public']
]

/** A node is behind a router for a draw below 1. Two of three routers can be punched. */
function routerOf(draw: number): NodePlan['router'] {
  return draw < 2 / 3 ? 'cone' : draw < 1 ? 'symmetric' : undefined
}

function drawNetwork(random: Random): NetworkPlan {
  const kind = drawFrom(KINDS, random)
  const storing = random.pick(kind === 'private' ? STORING_NODES : [3, 3, 4])
  const hasRelayOnly = kind !== 'public' && storing > 2 && random.below(2) === 0
  const hasSmallQuota = kind === 'friends' && random.below(3) === 0
  const routerShare = random.pick([0, 0, 0.5, 1])
  const nodes = Array.from({ length: storing + Number(hasRelayOnly) }, (_, index): NodePlan => {
    // Three copies must fit without the small node, which a large put fills.
    const isSmall = index === 1 && (hasSmallQuota || (kind === 'private' && storing > 3))
    return {
      capacity:
        hasRelayOnly && index === 0 ? '0' : isSmall ? SMALL_CAPACITY : random.pick(['256MiB', '512MiB']),
      router: index > 0 ? routerOf(random.fraction() / routerShare) : undefined,
      bitsPerSecond: index === 0 ? 100e6 : random.pick([10e6, 100e6]),
      latencyMs: random.pick([1, 5, 20])
    }
  })
  const encrypts = kind !== 'private' || random.below(3) === 0
  const encryptsBuckets = kind !== 'public' && encrypts && random.below(2) === 0
  // Among friends, a person who offers no space has no quota.
  const mayHaveOtherPerson = kind === 'private' ? encrypts : kind === 'friends' && !hasRelayOnly
  return {
    kind,
    replicas: Math.min(3, storing),
    encrypts,
    buckets: encryptsBuckets ? 'encrypted' : kind === 'private' ? 'plain' : 'none',
    hasOtherPerson: mayHaveOtherPerson && random.below(2) === 0,
    nodes
  }
}

/** Replaces the work that the quota or the disks would refuse. Among friends, one large folder fits. */
function fitted(steps: Step[], { kind, nodes, fullPercent }: NetworkPlan): Step[] {
  const isTight = fullPercent !== undefined || (kind === 'friends' && nodes[1]!.capacity === SMALL_CAPACITY)
  let largeFoldersLeft = isTight ? 0 : kind === 'friends' ? 1 : Number.POSITIVE_INFINITY
  return steps.map((step): Step => {
    if (!('work' in step)) return step
    const { work } = step
    if (work.type === 'put' && work.change === 'large' && largeFoldersLeft-- <= 0)
      return { ...step, work: { ...work, change: 'edits' } }
    return isTight && work.type === 's3-parts' ? { ...step, work: { ...work, type: 's3-multipart' } } : step
  })
}

export function drawPlan(seed: number, episodes = EPISODES): Plan {
  const random = createRandom(`${seed} plan`)
  const network = drawVariant(drawNetwork(random), createRandom(`${seed} variant`))
  const kindsOfWork = kindsOfWorkIn(network, random)
  const substitute = substitutionOf(seed)
  const work: Draws['work'] = (on, least, most) =>
    Array.from({ length: least + random.below(most - least + 1) }, () =>
      doWork(substitute(drawFrom(kindsOfWork, random)(random)), on)
    )
  const anyNode = () => random.below(network.nodes.length)
  const drawEpisode = (choices: Weighted<Episode>) => {
    // The first node stays on at night, so another must be the one that writes.
    const node = anyNode() || 1
    const episode = drawFrom(choices, random)({ random, network, work })
    return episode.map(({ on, ...action }) => ({
      ...action,
      node: on === 'any' ? anyNode() : on === 'this' ? node : 0
    }))
  }
  const steps = Array.from({ length: episodes }, (_, index) =>
    drawEpisode(index === EPISODES - 1 ? destructiveEpisodesOf(network) : episodesOf(network))
  )
  const hasMirror = episodes === EPISODES && createRandom(`${seed} mirror`).fraction() < MIRROR_SHARE
  if (hasMirror && network.fullPercent === undefined) steps.push(drawEpisode(mirrorEpisodesOf(network)))
  const hasDrop = episodes === EPISODES && createRandom(`${seed} drop`).fraction() < DROP_SHARE
  if (hasDrop && network.kind === 'private') steps.push(drawEpisode([[1, droppedPins]]))
  if (episodes === EPISODES && createRandom(`${seed} archive`).fraction() < ARCHIVE_SHARE)
    steps.push(drawEpisode([[1, archiveEpisode]]))
  return {
    seed,
    network,
    steps: fitted(
      steps.flat().map((step, id) => ({ ...step, id })),
      network
    )
  }
}
