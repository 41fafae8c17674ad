/**
 * The user to whom a data directory belongs. A node's files are private, so one run as root, as after `sudo`,
 * would lock their owner out. The lock file shows whose node ran last, because each start writes a new one.
 */
import { chown, mkdir, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { ifExists } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'

const ROOT = 0

export interface Account {
  name: string
  uid: number
  gid: number
}

/** @throws CairnError BAD_CONFIG if this process is root, and the directory holds another user's node */
export async function refuseOtherUser(home: string): Promise<void> {
  if (process.getuid?.() !== ROOT) return
  const uid = await lastUser(home)
  if (uid === undefined || uid === ROOT || uid === (await ownerOfNewFile(home))) return
  throw new CairnError('BAD_CONFIG', `the node in ${home} belongs to user ${uid}, whom root would lock out`, {
    hint: 'run the command as that user; to hand the node to root, change the owner of all its files first'
  })
}

/** The user who ran `sudo`, if the data directory is theirs, or would be created in a folder of theirs. */
export async function sudoOwner(home: string, env: NodeJS.ProcessEnv): Promise<Account | undefined> {
  const [name, uid, gid] = [env.SUDO_USER, Number(env.SUDO_UID), Number(env.SUDO_GID)]
  if (process.getuid?.() !== ROOT || !name || !(uid > ROOT)) return undefined
  return ((await lastUser(home)) ?? (await ownerOfNearest(home))) === uid ? { name, uid, gid } : undefined
}

/** Creates a data directory and its missing parents, for `account` or else for this user. */
export async function createHomeFor(home: string, account: Account | undefined): Promise<void> {
  const first = await mkdir(home, { recursive: true, mode: 0o700 })
  if (first === undefined || account === undefined) return
  for (let path = home; path.startsWith(first); path = dirname(path))
    await chown(path, account.uid, account.gid)
}

/** Undefined if no node has run here. */
async function lastUser(home: string): Promise<number | undefined> {
  const names = await readdir(home).catch(() => []) // the node reports an unusable directory
  const lock = names.find((name) => /^lock-\d+$/.test(name))
  return lock === undefined ? undefined : (await ifExists(stat(join(home, lock))))?.uid
}

/** Not always the creator: on exFAT and many shared folders, all files have one owner. */
async function ownerOfNewFile(home: string): Promise<number> {
  const path = join(home, `owner-${process.pid}`)
  await writeFile(path, '')
  return (await stat(path).finally(() => rm(path))).uid
}

async function ownerOfNearest(path: string): Promise<number> {
  return (await ifExists(stat(path)))?.uid ?? ownerOfNearest(dirname(path))
}
