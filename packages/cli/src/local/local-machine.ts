/** This machine's files, as the node's HTTP API offers them. Their code loads with the first call. */
import type { Scheduler } from '@cairn/backup'
import { CairnError } from '@cairn/core'
import type { LocalMachine } from '@cairn/gateway/local'
import type { Machine } from '../machine/calls.ts'
import type { Restart } from '../machine/corrections.ts'
import { describeFailure } from '../output/failure.ts'
import type { Output } from '../output/output.ts'
import { openLocalKeys } from '../session/local-sign-in.ts'
import { runCommand } from './backup-child.ts'

interface Options {
  home: string
  scheduler: Scheduler
  out: Pick<Output, 'info' | 'warn'>
  /** The URL of the API, once it listens. */
  url(): string
  restart?: Restart | undefined
}

export async function openLocalMachine(options: Options): Promise<LocalMachine & { close(): Promise<void> }> {
  const { home, scheduler, out } = options
  const closing = new AbortController()
  let machine: Promise<Machine> | undefined
  const open = async (url: string): Promise<Machine> =>
    (await import('../machine/calls.ts')).openMachine({
      home,
      scheduler,
      url,
      restart: options.restart,
      warn: out.warn,
      signal: closing.signal,
      runCommand: (name, args, watching) => runCommand({ home, url, out, ...watching }, name, args)
    })
  return {
    keys: await openLocalKeys(home, out.warn),
    async call(name, request, signal) {
      machine ??= open(options.url())
      return await (await machine).calls[name](request, signal).catch(explain)
    },
    async close() {
      closing.abort()
      await (await machine)?.finished()
    }
  }
}

/** A folder that is absent or unreadable is the user's concern, and no bug of the server. */
function explain(cause: NodeJS.ErrnoException): never {
  if (CairnError.is(cause) || cause.syscall === undefined) throw cause
  throw new CairnError('BAD_REQUEST', describeFailure(cause).message, { cause })
}
