/** `cairn stop`: shut a node down cleanly. It keeps its data and rejoins with `cairn start`. */
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { untilGone } from '../local/processes.ts'
import { safe } from '../output/format.ts'
import { during } from '../output/progress.ts'
import { readRunning, type Target } from '../session/home.ts'
import { clientOf } from '../session/host.ts'
import { act, type Program, type Session } from '../session/session.ts'

/** Shutdown timeout, ms. Longer than the node's own and its backup's, so that the node gives up first. */
const STOP_WAIT_MS = 40_000

export function addStop(root: Command, program: Program): void {
  root
    .command('stop')
    .summary('stop the node, keeping its data')
    .description(
      'Stop the local node, or the one named by --node, CAIRN_NODE or cairn.toml. It keeps its data; ' +
        'restart it with `cairn start`.'
    )
    .action(
      act(program, async (session) => {
        const name = await stopNode(session, await session.targets()) // throws if no node is running
        session.out.result({ stopped: name }, () => `stopped ${name}`)
      })
    )
}

/** Stops the first of these nodes that responds. Returns its name once its process has exited. */
export async function stopNode({ home, out, trust }: Session, targets: readonly Target[]): Promise<string> {
  const local = await readRunning(home)
  // --node may name another node
  const running = (local?.localUrl ?? local?.url) === targets[0]?.url ? local : undefined
  const client = await clientOf(targets, { trust: await trust() })
  const { name } = await client.node().catch((error: unknown) => {
    // Stopping a node that is too old for this client is the first step of its upgrade.
    if (!CairnError.is(error, 'WRONG_VERSION')) throw error
    return { name: 'the node' }
  })
  await client.admin.stop()
  const isGone = () => running === undefined || untilGone(running.pid, STOP_WAIT_MS)
  if (!(await during(out.live, `stopping ${safe(name)}`, async () => isGone()))) {
    throw new CairnError('TIMEOUT', `process ${running?.pid} is still running`, {
      hint:
        `kill -9 ${running?.pid} is safe: no acknowledged data is lost. If a disk hangs, ` +
        'the system may keep the process until that disk answers'
    })
  }
  return name
}
