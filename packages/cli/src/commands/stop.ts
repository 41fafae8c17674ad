/**
 * `cairn stop`: end the node of this home, or the one that is named, cleanly. It keeps its data and returns
 * with `cairn start`.
 */
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { untilGone } from '../local/processes.ts'
import { safe } from '../output/format.ts'
import { during } from '../output/progress.ts'
import { readRunning, type Target } from '../session/home.ts'
import { act, clientOf, type Program, type Session } from '../session/session.ts'

/**
 * How long to wait for the node to stop, ms. Longer than the node gives itself, so that it gives up first.
 */
const STOP_WAIT_MS = 20_000

export function addStop(root: Command, program: Program): void {
  root
    .command('stop')
    .summary('stop the node of this home; its data stays')
    .description(
      'Stops the node of this home; or another, if --node, CAIRN_NODE or cairn.toml names one. Its data ' +
        'stays, and it returns with `cairn start`.'
    )
    .action(
      act(program, async (session) => {
        const name = await stopNode(session, await session.targets()) // says how to start one when none runs
        session.out.result({ stopped: name }, () => `stopped ${name}`)
      })
    )
}

/** Stops the first of these nodes that answers. Returns its name once its process is gone. */
export async function stopNode({ home, out }: Session, targets: readonly Target[]): Promise<string> {
  const here = await readRunning(home)
  const running = here?.url === targets[0]?.url ? here : undefined // with --node it may be another that stops
  const client = await clientOf(targets)
  const { name } = await client.node()
  await client.stop()
  const isGone = () => running === undefined || untilGone(running.pid, STOP_WAIT_MS)
  if (!(await during(out.live, `stopping ${safe(name)}`, async () => isGone()))) {
    throw new CairnError('TIMEOUT', `process ${running?.pid} still runs`, {
      hint: `kill -9 ${running?.pid} loses nothing that was acknowledged`
    })
  }
  return name
}
