/**
 * Guard against starting on an unmounted disk, where the empty folder would become a new, isolated node. For
 * each data directory outside the user's own disk, the mount point is recorded in
 * `$XDG_STATE_HOME/cairn/homes.json`.
 */
import { mkdir, readFile, stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { replaceFile } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'

/** The most data directories recorded. The oldest record is evicted first. */
const HOMES_MAX = 100

/** The mount point and node name of each data directory. */
type MountRecords = Record<string, { mount: string; name: string }>

/** The mount point of a path, which need not exist. */
export async function mountOf(path: string): Promise<string> {
  const found = await deviceOf(path)
  const parent = dirname(path)
  if (parent === path) return path
  if (found === undefined) return mountOf(parent)
  return (await deviceOf(parent)) === found ? mountOf(parent) : path
}

async function deviceOf(path: string): Promise<number | undefined> {
  return stat(path).then(
    ({ dev }) => dev,
    () => undefined
  )
}

/** @throws CairnError BAD_CONFIG if the disk of this data directory is not mounted */
export async function refuseUnmounted(home: string, mounted = mountOf): Promise<void> {
  if ((await deviceOf(join(home, 'identity.key'))) !== undefined) return
  const known = (await readMounts())[home]
  if (known === undefined || (await mounted(home)) === known.mount) return
  throw new CairnError(
    'BAD_CONFIG',
    `${home} is empty but held the node ${known.name}: its disk is not mounted at ${known.mount}`,
    { hint: `mount the disk and start again; for a new node in this folder: cairn start --new` }
  )
}

/** Records the mount point of a running node's data directory. */
export async function recordMount(home: string, name: string, mounted = mountOf): Promise<void> {
  const mounts = await readMounts()
  const mount = await mounted(home)
  if (mounts[home]?.mount === mount && mounts[home]?.name === name) return
  const isKnown = mounts[home] !== undefined
  delete mounts[home]
  const isOwn = mount === (await mounted(fileOf()))
  if (isOwn && !isKnown) return
  const entries = Object.entries(isOwn ? mounts : { ...mounts, [home]: { mount, name } })
  await mkdir(dirname(fileOf()), { recursive: true, mode: 0o700 })
  await replaceFile(fileOf(), JSON.stringify(Object.fromEntries(entries.slice(-HOMES_MAX))))
}

function fileOf(): string {
  return join(process.env.XDG_STATE_HOME || join(homedir(), '.local', 'state'), 'cairn', 'homes.json')
}

/** Empty if the file is unreadable. The data directory is then treated as new. */
async function readMounts(): Promise<MountRecords> {
  try {
    return JSON.parse(await readFile(fileOf(), 'utf8')) as MountRecords
  } catch {
    return {}
  }
}
