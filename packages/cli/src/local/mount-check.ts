/**
 * Whether the disk of a home is there. If it is not mounted its folder is empty, and a start would make a new
 * node on the disk below, alone and without data. So for each home on another disk than the user's own it is
 * noted where that disk is mounted, in `homes.json` of the user's folder for such notes (XDG_STATE_HOME).
 */
import { mkdir, readFile, rename, stat, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { CairnError } from '@cairn/core'

/** How many homes on other disks than the user's are noted. The oldest note goes first. */
const HOMES_MAX = 100

/** For each home: where its disk was mounted, and what the node was called. */
type Notes = Record<string, { mount: string; name: string }>

/** Where the disk of a path is mounted, whether or not there is such a path. */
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

/** @throws CairnError BAD_CONFIG when the node of this home lies on a disk that is not mounted */
export async function refuseUnmounted(home: string, mounted = mountOf): Promise<void> {
  if ((await deviceOf(join(home, 'identity.key'))) !== undefined) return
  const known = (await readNotes())[home]
  if (known === undefined || (await mounted(home)) === known.mount) return
  throw new CairnError(
    'BAD_CONFIG',
    `${home} is empty, and had the node ${known.name}: its disk is not mounted at ${known.mount}`,
    { hint: `mount the disk and start again; for a new node in this folder: cairn start --new` }
  )
}

/** Notes where the disk of a running node's home is mounted. */
export async function noteMount(home: string, name: string, mounted = mountOf): Promise<void> {
  const notes = await readNotes()
  const mount = await mounted(home)
  if (notes[home]?.mount === mount && notes[home]?.name === name) return
  const isKnown = notes[home] !== undefined
  delete notes[home]
  const isOwn = mount === (await mounted(fileOf()))
  if (isOwn && !isKnown) return
  const entries = Object.entries(isOwn ? notes : { ...notes, [home]: { mount, name } })
  await mkdir(dirname(fileOf()), { recursive: true, mode: 0o700 })
  const beside = `${fileOf()}.${process.pid}`
  await writeFile(beside, JSON.stringify(Object.fromEntries(entries.slice(-HOMES_MAX))), { mode: 0o600 })
  await rename(beside, fileOf())
}

function fileOf(): string {
  return join(process.env.XDG_STATE_HOME || join(homedir(), '.local', 'state'), 'cairn', 'homes.json')
}

/** Empty if the notes can't be read. Then a start is as it is for a home that nobody knows. */
async function readNotes(): Promise<Notes> {
  try {
    return JSON.parse(await readFile(fileOf(), 'utf8')) as Notes
  } catch {
    return {}
  }
}
