/**
 * Unattended first start of nodes that share one command line, as in a StatefulSet. A node with an empty data
 * directory waits for the invite file. The founder creates the network instead, but only while there is no
 * such file and every seed is known to be absent, so a founder that lost its disk joins like any other node.
 * A node that has left stays out, because a supervisor restarts it whatever its exit code.
 */
import { once } from 'node:events'
import { stat } from 'node:fs/promises'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { ifExists, readText } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'

/** Interval between checks of the file and the seeds, ms. */
const AGAIN_MS = 1_000
/** Timeout of a connection to a seed, including the name lookup, ms. */
const SEED_MS = 10_000
/** Errors that show that no node runs at a seed. Any other, such as a timeout, shows nothing. */
const ABSENT = ['ECONNREFUSED', 'ENOTFOUND']

const LEFT = 'this node has left its network, and does not rejoin'

export type Bootstrap = { type: 'rejoin' } | { type: 'create' } | { type: 'join'; invite: string }

export interface BootstrapOptions {
  home: string
  inviteFile: string
  isFounder: boolean
  /** Multiaddrs of a host and a TCP port. */
  seeds: readonly string[]
  /** Called with the reason for waiting, whenever it changes. */
  waiting(reason: string): void
  signal: AbortSignal
  againMs?: number
}

/** Waits until it is safe to start. @throws CairnError BAD_INVITE for an empty file */
export async function bootstrap(options: BootstrapOptions): Promise<Bootstrap> {
  const { home, inviteFile, seeds, signal, againMs = AGAIN_MS } = options
  const pause = () => wait(againMs, undefined, { signal }).catch(() => signal.throwIfAborted())
  if (await hasLeft(home))
    options.waiting(`${LEFT}; remove its container, or its volume to join as a new node`)
  while (await hasLeft(home)) await pause()
  if (await hasNetwork(home)) return { type: 'rejoin' }
  let mayCreate = options.isFounder
  let why = ''
  let reported: string | undefined
  for (;;) {
    const invite = await readInvite(inviteFile)
    if (invite !== undefined) return { type: 'join', invite }
    if (mayCreate) {
      const probes = await Promise.all(seeds.map((seed) => probe(seed, signal)))
      signal.throwIfAborted()
      const running = probes.find(({ failure }) => failure === undefined)
      const unknown = probes.find(({ failure = '' }) => !ABSENT.includes(failure))
      if (unknown === undefined) return { type: 'create' }
      // A network that was seen once still exists while its nodes restart.
      mayCreate = running === undefined
      why = running
        ? `a node already runs at ${running.at}, so no network is created; `
        : `cannot tell whether a node runs at ${unknown.at} (${unknown.failure}); `
    }
    if (why !== reported) options.waiting(`${why}waiting for an invite in ${inviteFile}`)
    reported = why
    await pause()
  }
}

export async function hasNetwork(home: string): Promise<boolean> {
  return (await ifExists(stat(join(home, 'network.json')))) !== undefined
}

/**
 * For `--join=$INVITE` with an empty variable: a node may rejoin, but must not create a network of its own.
 * @throws CairnError BAD_INVITE if the node has never joined
 */
export async function requireNetwork(home: string): Promise<void> {
  if (await hasNetwork(home)) return
  throw new CairnError('BAD_INVITE', '--join is empty, and this node has not joined a network yet', {
    hint: 'give it the output of `cairn invite` from a running node'
  })
}

/** The file that a node writes when it leaves. */
export const leftFile = (home: string): string => join(home, 'left.json')

async function hasLeft(home: string): Promise<boolean> {
  return (await ifExists(stat(leftFile(home)))) !== undefined
}

/** @throws CairnError BAD_CONFIG if the node has left its network */
export async function refuseIfLeft(home: string): Promise<void> {
  if (!(await hasLeft(home))) return
  throw new CairnError('BAD_CONFIG', LEFT, {
    hint: `remove its container or service; to rejoin, run cairn join INVITE or delete ${leftFile(home)}`
  })
}

async function readInvite(file: string): Promise<string | undefined> {
  const text = (await ifExists(readText(file)))?.trim()
  if (text !== '') return text
  throw new CairnError('BAD_INVITE', `${file} is empty`, { hint: 'put the output of `cairn invite` in it' })
}

/** Opens and closes a TCP connection. `failure` is the error code. */
async function probe(seed: string, signal: AbortSignal): Promise<{ at: string; failure?: string }> {
  const [, , host = '', , port] = seed.split('/')
  const at = `${host}:${port}`
  const socket = connect({ host, port: Number(port), signal, timeout: SEED_MS })
  socket.once('timeout', () => socket.destroy(Object.assign(new Error('timeout'), { code: 'ETIMEDOUT' })))
  try {
    await once(socket, 'connect')
    return { at }
  } catch (error) {
    // A name with several addresses fails with one error for each.
    const { errors = [error] } = error as AggregateError
    const codes = errors.map(({ code = 'unknown error' }: NodeJS.ErrnoException) => code)
    return { at, failure: codes.find((code) => !ABSENT.includes(code)) ?? codes[0] ?? 'unknown error' }
  } finally {
    socket.destroy()
  }
}
