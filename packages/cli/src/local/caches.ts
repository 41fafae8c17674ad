/**
 * Cache folder for compiled code and the unpacked single-file build. Code runs from it, so it is used only if
 * nobody but its owner can write to it.
 */
import { accessSync, constants, mkdirSync, statSync } from 'node:fs'
import { homedir, tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'

/** The group-write and world-write mode bits. */
const OPEN_TO_OTHERS = 0o022

/** `CAIRN_CACHE` or the platform's cache folder if usable, otherwise a temporary folder. */
export function cacheFolder(): string | undefined {
  return [usual, temporary].map(attempt).find((path) => path !== undefined && isOwn(path))
}

function usual(): string {
  const { CAIRN_CACHE, XDG_CACHE_HOME, LOCALAPPDATA } = process.env
  if (CAIRN_CACHE) return CAIRN_CACHE
  if (process.platform === 'win32') {
    return join(LOCALAPPDATA || join(homedir(), 'AppData', 'Local'), 'cairn', 'cache')
  }
  if (process.platform === 'darwin') return join(homedir(), 'Library', 'Caches', 'cairn')
  return join(XDG_CACHE_HOME || join(homedir(), '.cache'), 'cairn')
}

const temporary = (): string => join(tmpdir(), `cairn-${process.getuid?.() ?? userInfo().username}`)

/** Undefined on failure. In containers, a user unknown to the system has no home folder. */
function attempt(find: () => string): string | undefined {
  try {
    return find()
  } catch {
    return undefined
  }
}

function isOwn(path: string): boolean {
  try {
    mkdirSync(path, { recursive: true, mode: 0o700 })
    accessSync(path, constants.W_OK)
    const { uid, mode } = statSync(path)
    return process.getuid === undefined || (uid === process.getuid() && (mode & OPEN_TO_OTHERS) === 0)
  } catch {
    return false
  }
}
