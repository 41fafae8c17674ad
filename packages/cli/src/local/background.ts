/**
 * `-d` of `cairn start` and `cairn join`: the same command again in a process of its own, which outlives
 * the terminal.
 */
import { open, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { codeOfNode, EXIT } from '../output/failure.ts'
import { makeHome, type Running, readRunning } from '../session/home.ts'
import { ownCommand } from './own-command.ts'
import { until } from './processes.ts'

/** The file with what the node says, beside its home's other files. */
const LOG = 'node.log'
/**
 * How long to wait for the node, ms. One that reads its whole disk anew takes minutes. It goes on when nobody
 * waits any more.
 */
const READY_MS = 120_000
/** How many lines of the log are told when the node did not come up. */
const TAIL_LINES = 6

/** Set for the process that outlives: it has the same arguments, `-d` among them. */
const MARK = 'CAIRN_DETACHED'

export const isDetached = (): boolean => process.env[MARK] === '1'

export interface Started extends Running {
  log: string
}

/**
 * @param args as they were typed
 * @throws CairnError with what the node said when it ended and for its exit code, TIMEOUT
 */
export async function startDetached(
  home: string,
  args: readonly string[],
  { signal, stdin }: { signal: AbortSignal; stdin?: string | undefined }
): Promise<Started> {
  const before = await readRunning(home)
  if (before !== undefined) {
    throw new CairnError('LOCKED', `a node runs in ${home} already: process ${before.pid}`, {
      hint: 'cairn stop ends it'
    })
  }
  await makeHome(home)
  const path = join(home, LOG)
  const log = await open(path, 'w', 0o600)
  const own = ownCommand()
  const { spawn } = await import('node:child_process') // a node itself needs none of it
  const child = spawn(own.command, [...own.args, ...args], {
    detached: true,
    stdio: [stdin === undefined ? 'ignore' : 'pipe', log.fd, log.fd],
    env: { ...process.env, [MARK]: '1' }
  })
  child.stdin?.on('error', () => {}) // one that ended before it read: its end is told below
  child.stdin?.end(stdin)
  let end: string | undefined
  child.once('error', (error) => {
    end = error.message
  })
  child.once('exit', (code, by) => {
    // on a full disk not even the log takes a word
    const why = code === EXIT.quota ? ': there is no room on the disk of its home' : ''
    end = `it ended ${by === null ? `with code ${code}${why}` : `by ${by}`}`
  })
  await log.close()
  const limits = { limitMs: READY_MS, signal }
  const seen = await until(async () => {
    if (end !== undefined) return 'ended' as const
    const running = await readRunning(home)
    return running?.pid === child.pid ? running : undefined
  }, limits).catch((error) => {
    child.kill('SIGTERM')
    throw error
  })
  child.unref()
  if (seen === 'ended') {
    const said = (await readFile(path, 'utf8')).trim().split('\n').slice(-TAIL_LINES).join('\n')
    throw new CairnError(codeOfNode(child.exitCode), `the node did not start. It said:\n${said || end}`, {
      hint: `mend that, and run the same command again; all of it is in ${path}`
    })
  }
  if (seen !== undefined) return { ...seen, log: path }
  throw new CairnError('TIMEOUT', 'the node is not ready yet; it goes on starting', {
    hint: `tail -f ${path}`
  })
}
