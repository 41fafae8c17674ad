// limit: 600 s
// own network
// release only
/**
 * Multipart objects of an encrypted, versioned bucket are written through three nodes, while links are cut,
 * nodes pause or crash, and garbage is collected at once. Every acknowledged version must stay readable.
 * A run takes minutes, and its seed does not reproduce the timing. Needs root. For twenty runs:
 * `CAIRN_SEEDS=20 node scripts/bootstrap.mjs test/s3/multipart-under-faults.ts`.
 */
import { hash } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import { CreateBucketCommand, GetObjectCommand, PutBucketVersioningCommand } from '@aws-sdk/client-s3'
import { CairnError, seeded } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { completeFsck } from '../../packages/node/test/support/fsck.ts'
import { seedsOr } from '../../packages/simulator/test/support/seeds.ts'
import { type Cluster, insist, members, nodeOn, SETTLE_MS, startCluster } from '../linearizability/cluster.ts'
import { NETWORK_FAULTS, runRound } from '../linearizability/faults.ts'
import { createRandom } from '../simulation/machine/random.ts'
import { eventually } from '../support/eventually.ts'
import { hub } from '../support/hub.ts'
import { WHY_NO_SPACES } from '../support/netns.ts'
import { clientOf, withNodes } from '../support/nodes.ts'
import { s3ClientOf } from '../support/s3.ts'
import { digestOf, operate, type Workload } from './multipart-workload.ts'

const NODES = 3
const WRITERS = 4
const ROUNDS = 4
const VERSIONS_PER_ROUND = 20
/** Between the collections of a node, so that they leave CPU time for the writers, ms. */
const GC_PAUSE_MS = 1_000

const nodesOf = (cluster: Cluster) => members(cluster).map((machine) => nodeOn(cluster, machine))

async function createWorkload(cluster: Cluster, seed: number): Promise<Workload> {
  const bucket = 'videos'
  const clients = await Promise.all(nodesOf(cluster).map((node) => s3ClientOf(node, cluster.key)))
  const [encrypting] = clients
  assert.ok(encrypting)
  await encrypting.send(new CreateBucketCommand({ Bucket: bucket }))
  await encrypting.send(
    new PutBucketVersioningCommand({ Bucket: bucket, VersioningConfiguration: { Status: 'Enabled' } })
  )
  const counts = { written: 0, deleted: 0, failed: 0 }
  return { bucket, clients, random: createRandom(`${seed} multipart`), retained: new Set(), counts }
}

async function collectOn(cluster: Cluster, machine: number): Promise<void> {
  try {
    await clientOf([nodeOn(cluster, machine)]).admin.gc({ now: true })
  } catch (error) {
    if (!CairnError.is(error)) throw error // the node may be down or cut off
  }
  await wait(GC_PAUSE_MS)
}

async function injectFaults(cluster: Cluster, { counts, random }: Workload, seed: number): Promise<void> {
  const options = { random: seeded(seed), log() {} }
  const progress = (goal = counts.written + VERSIONS_PER_ROUND) =>
    eventually('further versions are written', SETTLE_MS, () => counts.written >= goal || undefined)
  for (let round = 0; round < ROUNDS; round++) {
    await progress()
    await runRound(cluster, [random.pick(NETWORK_FAULTS), random.pick(['pause', 'kill'] as const)], options)
  }
  await progress()
}

async function writeUnderFaults(cluster: Cluster, workload: Workload, seed: number): Promise<void> {
  let isOver = false
  const repeat = async (step: () => Promise<void>): Promise<void> => {
    while (!isOver) await step()
  }
  await Promise.all([
    injectFaults(cluster, workload, seed).finally(() => {
      isOver = true
    }),
    ...Array.from({ length: WRITERS }, () => repeat(() => operate(workload))),
    ...members(cluster).map((machine) => repeat(() => collectOn(cluster, machine)))
  ])
}

async function assertIntact(
  cluster: Cluster,
  { bucket, clients, random, retained }: Workload
): Promise<void> {
  for (const node of nodesOf(cluster))
    await insist(`${node.name} collects`, () => clientOf([node]).admin.gc({ now: true }))
  assert.ok(retained.size > 0)
  for (const version of retained) {
    const command = new GetObjectCommand({ Bucket: bucket, Key: version.key, VersionId: version.id })
    const { Body, ServerSideEncryption } = await random.pick(clients).send(command)
    assert.ok(Body)
    assert.is(ServerSideEncryption, 'AES256')
    assert.is(hash('sha256', await Body.transformToByteArray()), digestOf(version), version.id)
  }
  const report = await completeFsck(clientOf(nodesOf(cluster)).admin)
  assert.is(report.missing + report.unclaimed, 0, JSON.stringify(report))
  // The check of all claims repairs a miscount, and so hides it from the assertions above.
  const log = cluster.processes.flatMap(({ events }) => events.map((event) => JSON.stringify(event)))
  assert.equal(
    log.filter((line) => /reference count|had no claim/.test(line)),
    []
  )
}

const [first, last] = seedsOr(1)
for (let seed = first; seed <= last; seed++) {
  test(
    `seed ${seed}: no acknowledged version is lost`,
    withNodes(async (world) => {
      if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
      await hub(NODES, async (network) => {
        const cluster = await startCluster(world, network, NODES)
        const workload = await createWorkload(cluster, seed)
        try {
          await writeUnderFaults(cluster, workload, seed)
          console.log(
            `seed ${seed}: ${JSON.stringify({ ...workload.counts, retained: workload.retained.size })}`
          )
          await assertIntact(cluster, workload)
        } finally {
          for (const client of workload.clients) client.destroy()
        }
      })
    })
  )
}

test.run()
