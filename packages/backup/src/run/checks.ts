/** The checks that follow a scheduled run: whether its state has left this machine, and a test restore. */
import { randomInt } from 'node:crypto'
import { lstat, open } from 'node:fs/promises'
import { join } from 'node:path'
import {
  CODECS,
  createOpener,
  type GetBlock,
  readDirectory,
  readFile,
  stat,
  type WalkEntry,
  walk
} from '@cairn/blocks'
import { diskPath } from '@cairn/blocks/fs'
import { ifExists } from '@cairn/blocks/node'
import type { Client } from '@cairn/client'
import { CairnError, safe, sleepingBlockOf } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { originOf } from '../states/descriptions.ts'
import { type BackupState, latestState, statesOf } from '../states/states.ts'
import { lastSurvivor } from '../states/survival.ts'

type Cid = WalkEntry['cid']
type StoredFile = Extract<WalkEntry, { type: 'file' }>

/** The files of a sample, and the most that is read of each. */
const SAMPLE_FILES = 8
const FILE_BYTES_MAX = 4 * 1024 * 1024
/** Random descents per sample. One may end in an empty folder, or on a machine that is asleep. */
const DESCENTS_MAX = 4 * SAMPLE_FILES

async function latestOf({ signal }: Context, client: Client, name: string): Promise<BackupState> {
  const latest = latestState(await statesOf(client, name, signal), Date.now())
  if (latest === undefined) throw new CairnError('NOT_FOUND', `there is no backup of ${safe(name)}`)
  return latest
}

/** Whether the latest state would survive the loss of this machine. */
export async function isLatestSafe(context: Context, name: string): Promise<boolean> {
  const client = await context.client()
  const states = [await latestOf(context, client, name)]
  return (await lastSurvivor(client, { states, ref: undefined }, context.signal)) !== undefined
}

/**
 * Restores the start of a few random files in memory, and compares it with those files that are unchanged on
 * disk. A read may be served by this machine's own replica, so another holder must prove each block too.
 * @returns the number of files that have passed. With none, the test is inconclusive.
 * @throws CairnError DIGEST_MISMATCH, DATA_LOST; what the reads throw
 */
export async function restoreSample(context: Context, name: string): Promise<number> {
  const { signal } = context
  const [client, secret] = [await context.client(), await context.secret()]
  const state = await latestOf(context, client, name)
  const origin = await originOf(context, name, state)
  const isReplicated = state.replicas > 1 && (await client.peers()).length > 1
  const passed = new Set<string>()
  for (let descents = 0; descents < DESCENTS_MAX && passed.size < SAMPLE_FILES; descents++) {
    const stored: Cid[] = []
    const fetch = (cid: Cid) => {
      stored.push(cid)
      return client.getBlock(cid, { signal })
    }
    const getBlock = createOpener(fetch, secret ? [secret] : []).fetch
    try {
      const file = await randomFile(state.root, getBlock)
      const path = file?.path.join('/') ?? ''
      if (file === undefined || passed.has(path)) continue
      const content = await startOf(file, getBlock)
      if (origin !== undefined) await compareWithDisk(join(origin.folder, path), file, content)
      if (!isReplicated || (await areProvenElsewhere(client, stored, { path, signal }))) passed.add(path)
    } catch (error) {
      if (!CairnError.is(error) || !sleepingBlockOf(error)) throw error
    }
  }
  return passed.size
}

async function randomFile(root: Cid, getBlock: GetBlock): Promise<StoredFile | undefined> {
  const path: string[] = []
  let cid = root
  while ((await stat(cid, getBlock)).type === 'directory') {
    let [chosen, seen]: [{ name: string; cid: Cid } | undefined, number] = [undefined, 0]
    for await (const entry of readDirectory(cid, getBlock)) if (randomInt(++seen) === 0) chosen = entry
    if (chosen === undefined) return undefined
    path.push(chosen.name)
    cid = chosen.cid
  }
  const { value: entry } = await walk(cid, getBlock).next()
  return entry?.type === 'file' ? { ...entry, path } : undefined
}

async function startOf({ cid }: StoredFile, getBlock: GetBlock): Promise<Buffer> {
  const pieces: Buffer[] = []
  let bytes = 0
  for await (const piece of readFile(cid, getBlock)) {
    pieces.push(Buffer.from(piece))
    bytes += piece.length
    if (bytes >= FILE_BYTES_MAX) break
  }
  return Buffer.concat(pieces)
}

/** A file that has another size or time, or is gone, has changed since the backup, and proves nothing. */
async function compareWithDisk(
  path: string,
  { size, attributes }: StoredFile,
  content: Buffer
): Promise<void> {
  const { seconds, nanoseconds = 0 } = attributes?.mtime ?? {}
  const isUnchanged = async (): Promise<boolean> => {
    const stats = await ifExists(lstat(diskPath(path), { bigint: true }))
    if (stats?.isFile() !== true || seconds === undefined || stats.size !== BigInt(size)) return false
    return stats.mtimeNs === BigInt(seconds) * 1_000_000_000n + BigInt(nanoseconds)
  }
  if (!(await isUnchanged())) return
  const file = await open(diskPath(path))
  const { buffer } = await file
    .read(Buffer.alloc(content.length), 0, content.length, 0)
    .finally(() => file.close())
  if (buffer.equals(content) || !(await isUnchanged())) return
  throw new CairnError(
    'DIGEST_MISMATCH',
    `${safe(path)} differs from its backup, but has the same size and time`,
    {
      hint: 'check which of the two is intact; if it is the file, back up with --no-cache'
    }
  )
}

/**
 * False if the other holders are silent. @throws CairnError DATA_LOST if they answer, and none has a block
 */
async function areProvenElsewhere(
  client: Client,
  blocks: readonly Cid[],
  { path, signal }: { path: string; signal: AbortSignal }
): Promise<boolean> {
  const { id } = await client.node()
  const isAnyOffline = (await client.peers()).some(({ state }) => state === 'dead' || state === 'suspect')
  // A proof of a folder would cover all that is below it.
  for (const cid of blocks.filter(({ code }) => code === CODECS.raw)) {
    const others = (await client.admin.prove(cid, { signal })).holders.filter(({ peer }) => peer !== id)
    if (others.some(({ proven }) => proven > 0)) continue
    if (isAnyOffline || others.length === 0 || others.some(({ silent }) => silent > 0)) return false
    throw new CairnError('DATA_LOST', `no other machine has an intact copy of ${safe(path)}`, {
      hint: 'check the nodes with cairn status'
    })
  }
  return true
}
