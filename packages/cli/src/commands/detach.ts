/** `-d` of `start` and `join`: the node goes on by itself, and the command returns once it is up. */
import type { Command } from 'commander'
import { isDetached, startDetached } from '../local/background.ts'
import { EXIT } from '../output/failure.ts'
import { during } from '../output/progress.ts'
import type { Session } from '../session/session.ts'
import type { StartOptions } from './options.ts'

/**
 * Whether the command goes on behind. False in the process that does so, which was started with the same
 * arguments.
 */
export function shouldDetach(command: Command): boolean {
  return command.opts<StartOptions>().detach === true && !isDetached()
}

/** @param stdin what the node is to read there, if anything */
export async function detach({ home, out, signal }: Session, stdin?: string): Promise<number> {
  const args = process.argv.slice(2)
  const start = () => startDetached(home, args, { signal, stdin })
  const { pid, url, s3, log } = await during(out.live, 'starting the node', start)
  out.result({ pid, url, s3, log }, () => `runs as process ${pid}, at ${url}`)
  if (s3 !== undefined) out.note(`S3 is at ${s3}; its key and secret: cairn s3 keys`)
  out.note(`what it says is in ${log}; cairn stop ends it; cairn service install starts it with the machine`)
  return EXIT.ok
}
