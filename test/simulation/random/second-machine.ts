/**
 * Work from two machines of one person. In a private network any other worker is such a machine. Among
 * friends, the third node becomes one by `key recover` when it is first needed.
 */
import { createRandom } from '../machine/random.ts'
import type { Host } from '../scenario/host.ts'
import { tryCommand } from './commands.ts'
import { playFolderWork, readFolder } from './folders.ts'
import { putObject, readObject } from './objects.ts'
import { addS3Key, isEverybodyOn, nextRunning, type Run } from './run.ts'
import { BACKUP, BUCKET, KEYS, type SecondMachineWork } from './steps.ts'
import { mustSucceed, type Writer, wordOf } from './write.ts'

const OBJECT_BYTES = 2_000

export async function playSecondMachineWork(writer: Writer, work: SecondMachineWork): Promise<void> {
  const { run, host } = writer
  const second = await secondWriter(writer)
  if (second === undefined) return
  switch (work.type) {
    case 'backup-elsewhere':
      return await backUp(second)
    case 'backup-race': {
      const delayed = run.sim.world.scheduler.sleep(work.afterMs).then(() => backUp(second))
      await run.oracle.historyOf(BACKUP).concurrently(() => Promise.all([backUp(writer), delayed]))
      return void (await readFolder(run, host, BACKUP))
    }
    case 's3-elsewhere':
      await put(second, `${BUCKET}/${work.key}`, work.bytes)
      return void (await readObject(run, host, `${BUCKET}/${work.key}`))
    case 's3-race':
      return await race([second, writer], `${BUCKET}/${work.key}`, work.bytes)
    case 'bucket-elsewhere':
      return await createTwice([second, writer])
  }
}

/** Undefined if the user has no other machine that runs. */
export async function secondWriter({ run, host, label }: Writer): Promise<Writer | undefined> {
  if (run.network.kind === 'public') return undefined
  const other = run.network.kind === 'private' ? nextRunning(run, host) : await siblingOf(run)
  return other === undefined || other === host
    ? undefined
    : { run, host: other, label: `${label}, second machine` }
}

async function backUp(writer: Writer): Promise<void> {
  if (writer.host.isRunning) await playFolderWork(writer, { type: 'backup', change: 'one-file' })
}

function put(writer: Writer, target: string, bytes: number): Promise<void> {
  return putObject(writer, target, createRandom(writer.label).bytes(bytes))
}

/** Both write one key at once. Either may win, but from then on they must agree on the winner. */
async function race(writers: readonly [Writer, Writer], target: string, bytes: number): Promise<void> {
  const { run } = writers[0]
  await run.oracle
    .historyOf(target)
    .concurrently(() => Promise.all(writers.map((one) => put(one, target, bytes))))
  for (const { host } of writers) if (host.isRunning) await readObject(run, host, target)
}

/**
 * Each creates the bucket and puts an object, and must then find the other's. A machine that is cut off
 * gets a bucket of its own (docs/known-issues.md), so this needs all nodes.
 */
async function createTwice(writers: readonly [Writer, Writer]): Promise<void> {
  const { run } = writers[0]
  if (!isEverybodyOn(run) || !mustSucceed(run)) return
  const bucket = wordOf(writers[1])
  run.buckets.add(bucket)
  for (const [i, writer] of writers.entries()) {
    await writer.host.s3('PUT', `/${bucket}`, { status: i === 0 ? 200 : 'any' })
    await put(writer, `${bucket}/${KEYS[i]}`, OBJECT_BYTES)
  }
  for (const [i, { host }] of writers.entries()) await readObject(run, host, `${bucket}/${KEYS[1 - i]}`)
}

/** Undefined while that machine is off, or cannot get its keys. */
async function siblingOf(run: Run): Promise<Host | undefined> {
  const { host } = run.roles[2]!
  if (!host.isRunning) return undefined
  if (run.sibling?.host !== host || !run.sibling.isReady) {
    const { exit } = await tryCommand(host, 'key recover', run.phrase)
    const isReady = exit === 0 && (run.network.buckets === 'none' || (await addS3Key(run, host)))
    run.sibling = { host, isReady }
  }
  return run.sibling.isReady ? host : undefined
}
