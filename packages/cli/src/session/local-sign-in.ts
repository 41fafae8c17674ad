/**
 * The proof of local authority is a file in the data directory, which no route writes. `cairn open` marks a
 * sign-in code with such a file, and the node exchanges the marker for a browser's local key. The files are
 * empty: their names are hashes, and their modification times decide when they expire.
 */
import { createHash, randomBytes } from 'node:crypto'
import { mkdir, readdir, rm, stat, unlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ifExists } from '@cairn/blocks/node'
import type { LocalKeys } from '@cairn/gateway/local'
import { clusterHomes, readRunning } from './home.ts'

/** The lifetime of a local key, ms: that of a sign-in. */
const KEY_MS = 30 * 86_400_000
/** The most markers and keys. The oldest are removed. */
const FILES_MAX = 100
const KEY_BYTES = 32

const folderOf = (home: string): string => join(home, 'sign-ins')
const hashOf = (...parts: string[]): string => createHash('sha256').update(parts.join('\n')).digest('hex')
const markerOf = (home: string, code: string): string => join(folderOf(home), `${hashOf(code)}.code`)
const keyFileOf = (home: string, key: string, token: string): string =>
  join(folderOf(home), `${hashOf(key, token)}.key`)

type Warn = (text: string) => void

/** The operator needs the web UI most when the disk is full or read-only, so the sign-in itself succeeds. */
function withoutAuthority(warn: Warn): (error: Error) => undefined {
  return ({ message }) => void warn(`this sign-in cannot back up or restore folders: ${message}`)
}

/**
 * Lets a sign-in link confer local authority, if it leads to a node of this data directory. The code of any
 * other node stays unmarked.
 */
export async function grantLocalAuthority(home: string, link: string, warn: Warn): Promise<void> {
  const { origin, hash } = new URL(link)
  const code = new URLSearchParams(hash.slice(1)).get('sign-in')
  if (code === null) throw new RangeError('this is not a sign-in link')
  for (const candidate of [home, ...(await clusterHomes(home)).map((node) => node.home)]) {
    const { url, localUrl } = (await readRunning(candidate)) ?? {}
    if (url === origin || localUrl === origin)
      return await add(candidate, markerOf(candidate, code)).catch(withoutAuthority(warn))
  }
}

/** The node creates the folder, so that it still owns it after root has run `cairn open`. */
export async function openLocalKeys(home: string, warn: Warn): Promise<LocalKeys> {
  // A full or read-only disk must not stop the node. `cairn open` tries again, and reports the error.
  await Promise.allSettled([mkdir(folderOf(home), { mode: 0o700 })])
  const issue: LocalKeys['issue'] = async (code, token) => {
    if ((await ifExists(unlink(markerOf(home, code)).then(() => true))) !== true) return undefined
    const key = randomBytes(KEY_BYTES).toString('base64url')
    await add(home, keyFileOf(home, key, token))
    return key
  }
  return {
    issue: (code, token) => issue(code, token).catch(withoutAuthority(warn)),
    async isValid(key, token) {
      const stats = await ifExists(stat(keyFileOf(home, key, token)))
      return stats !== undefined && Math.abs(Date.now() - stats.mtimeMs) < KEY_MS
    },
    revoke: (key, token) => rm(keyFileOf(home, key, token), { force: true })
  }
}

async function add(home: string, path: string): Promise<void> {
  const folder = folderOf(home)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const files = []
  for (const name of await readdir(folder)) {
    const file = join(folder, name)
    files.push({ file, atMs: (await ifExists(stat(file)))?.mtimeMs ?? 0 })
  }
  files.sort((a, b) => b.atMs - a.atMs)
  for (const { file } of files.slice(FILES_MAX - 1)) await rm(file, { force: true })
  await writeFile(path, '', { mode: 0o600 })
}
