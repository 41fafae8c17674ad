/**
 * The data directory as the CLI sees it, and discovery of the nodes to connect to. It reads only these files,
 * so that client commands never load the node's code:
 *
 * - `running.json`: pid, URL and addresses, present while the node runs
 * - `token`: the admin token of the HTTP API
 * - `cluster/nK`: the same for each node of a local cluster
 */
import { readFileSync } from 'node:fs'
import { mkdir, readdir, readFile, readlink, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { isSea } from 'node:sea'
import { replaceFile } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'
import { isPortClosed } from './closed-port.ts'
import type { Settings } from './settings.ts'

export interface Running {
  pid: number
  /** The URL of the HTTP API. */
  url: string
  /** Its URL for this machine, without TLS, if that differs. */
  localUrl?: string
  /** The TLS certificate at the start. */
  tls?: { fingerprint: string; certFile: string }
  /** The multiaddrs that other nodes dial. */
  addresses: string[]
  /** The file server's URL, if enabled. */
  files?: string
  /** The link server's URL, if enabled. */
  links?: string
  /** The S3 endpoint, if enabled. */
  s3?: string
  /** In a public network: the lines that describe the space offered and the quota. */
  offer?: string[]
  /** The node's startup notes. */
  notes?: readonly string[]
  /** The flags of this start that are not remembered for the next. */
  flags?: Settings
}

export interface Target {
  url: string
  token: string | undefined
  /** For a local node: the URL that other machines use. */
  publicUrl?: string
}

export const CLUSTER_FOLDER = 'cluster'
const RUNNING_FILE = 'running.json'

/**
 * Creates the data directory if no node has yet.
 * @throws CairnError BAD_CONFIG if it contains unrelated files
 */
export async function makeHome(home: string): Promise<void> {
  await mkdir(home, { recursive: true, mode: 0o700 })
  const names = await readdir(home)
  if (names.length === 0 || names.includes('identity.key') || (await clusterHomes(home)).length > 0) return
  await (await import('@cairn/node')).refuseOther(home) // lazy: most commands need no node
}

async function readText(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8')
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined
    throw error
  }
}

/** True if the process runs, even if it belongs to another user. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return !isZombie(pid)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

/** An ended process stays a zombie until its parent reaps it. Its files close with its last thread. */
function isZombie(pid: number): boolean {
  try {
    return /^State:\tZ.*^Threads:\t1$/ms.test(readFileSync(`/proc/${pid}/status`, 'utf8'))
  } catch {
    return false // this system has no /proc
  }
}

/** The node running in a data directory. A file left by a killed node is ignored. */
export async function readRunning(home: string): Promise<Running | undefined> {
  const text = await readText(join(home, RUNNING_FILE))
  if (text === undefined) return undefined
  const running = parseRunning(text)
  return running !== undefined && (await isNode(running)) ? running : undefined
}

function parseRunning(text: string): Running | undefined {
  try {
    const { pid, url, localUrl, tls, addresses, files, links, s3, offer, notes, flags } = JSON.parse(
      text
    ) as Partial<Running>
    if (!Number.isInteger(pid) || typeof url !== 'string' || !Array.isArray(addresses)) return undefined
    if (!URL.canParse(localUrl ?? url)) return undefined
    return {
      pid: pid as number,
      url,
      addresses,
      ...(typeof localUrl === 'string' && { localUrl }),
      ...(tls && { tls }),
      ...(typeof files === 'string' && { files }),
      ...(typeof links === 'string' && { links }),
      ...(typeof s3 === 'string' && { s3 }),
      ...(Array.isArray(offer) && offer.length > 0 && { offer }),
      ...(Array.isArray(notes) && { notes }),
      ...(flags && { flags })
    }
  } catch {
    return undefined // writes are atomic, so something else damaged it
  }
}

/**
 * Process ids are reused after a reboot. Where /proc exists, the command line must look like Cairn's.
 * Elsewhere, the node's port must be open.
 */
async function isNode({ pid, url, localUrl = url }: Running): Promise<boolean> {
  if (!isAlive(pid)) return false
  const command = await readText(`/proc/${pid}/cmdline`).catch(() => undefined)
  // A killed node has no command line, and stays a zombie until its parent reaps it.
  if (command === '') return /\) [^Z] /.test((await readText(`/proc/${pid}/stat`).catch(() => '')) ?? '')
  if (command === undefined) return !(await isPortClosed(localUrl))
  if (/cairn|main\.[jt]s/.test(command)) return true
  // The single-file executable may have any name.
  return isSea() && (await readlink(`/proc/${pid}/exe`).catch(() => undefined)) === process.execPath
}

/** True if a node has run in this data directory. */
export async function hasNode(home: string): Promise<boolean> {
  return (await readText(join(home, 'identity.key'))) !== undefined
}

export async function writeRunning(home: string, running: Running): Promise<void> {
  await replaceFile(join(home, RUNNING_FILE), `${JSON.stringify(running)}\n`)
}

export async function removeRunning(home: string): Promise<void> {
  await rm(join(home, RUNNING_FILE), { force: true })
}

export async function readToken(home: string): Promise<string | undefined> {
  return (await readText(join(home, 'token')))?.trim()
}

/** `n1`, `n2`, …: the nodes of the cluster under a home, running or not. */
export async function clusterHomes(home: string): Promise<{ k: number; home: string }[]> {
  const folder = join(home, CLUSTER_FOLDER)
  const names = await readdir(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return []
    throw error
  })
  return names
    .flatMap((name) =>
      /^n[1-9]\d*$/.test(name) ? [{ k: Number(name.slice(1)), home: join(folder, name) }] : []
    )
    .sort((a, b) => a.k - b.k)
}

async function targetOf(home: string): Promise<Target | undefined> {
  const running = await readRunning(home)
  return running && localTarget(running, await readToken(home))
}

/** Commands reach a node on their own machine without TLS, so its certificate and names do not matter. */
export function localTarget(
  { url, localUrl }: Pick<Running, 'url' | 'localUrl'>,
  token: string | undefined
): Target {
  return localUrl === undefined ? { url, token } : { url: localUrl, token, publicUrl: url }
}

/** Rewrites a link to one of the nodes, so that other machines can open it. */
export function publicLink(link: string, targets: readonly Target[]): string {
  const target = targets.find(({ url }) => link.startsWith(`${url}/`))
  return target?.publicUrl === undefined ? link : target.publicUrl + link.slice(target.url.length)
}

/** The data directory's own node, or else all running nodes of its cluster, for failover. */
export async function localTargets(home: string): Promise<Target[]> {
  const own = await targetOf(home)
  if (own !== undefined) return [own]
  const cluster = await Promise.all((await clusterHomes(home)).map((node) => targetOf(node.home)))
  return cluster.filter((target) => target !== undefined)
}

/**
 * The nodes to connect to: those named, or else the local ones.
 * @throws CairnError UNREACHABLE if there is none
 */
export async function findTargets(home: string, named: readonly string[]): Promise<Target[]> {
  const local = await localTargets(home)
  if (named.length > 0) return named.map((text) => namedTarget(text, local))
  if (local.length > 0) return local
  throw new CairnError('UNREACHABLE', `no node is running in ${home}`, {
    hint: 'cairn start · for a local cluster: cairn cluster start 5 · for a remote node: --node URL'
  })
}

function namedTarget(text: string, local: readonly Target[]): Target {
  const url = nodeUrl(text)
  const known = local.find((target) => target.url === url || target.publicUrl === url)
  return { url, ...known, token: process.env.CAIRN_TOKEN?.trim() || known?.token }
}

/** `127.0.0.1:7401` and `http://127.0.0.1:7401/` -> `http://127.0.0.1:7401`. */
export function nodeUrl(text: string): string {
  const withScheme = /^https?:\/\//.test(text) ? text : `http://${text}`
  if (!URL.canParse(withScheme)) {
    throw new CairnError('BAD_REQUEST', `"${text}" is not the address of a node`, {
      hint: 'write it as http://127.0.0.1:7401'
    })
  }
  return new URL(withScheme).origin
}
