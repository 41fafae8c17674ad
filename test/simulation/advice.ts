// limit: 600 s
// beside others
/**
 * A user with a data directory of their own follows the main hints, and runs each advised command as printed.
 * The default directory has no node, so a command without `--home` fails.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CommandResult } from './scenario/host.ts'
import { randomFiles } from './scenario/network.ts'
import { simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const HOME = '--home /srv/store'

/** Returns the arguments of the advised command. COMMAND in the pattern matches that command. */
function advised({ stdout, stderr }: CommandResult, pattern: string): string {
  const printed = `${stdout}\n${stderr}`
  const [, line] = new RegExp(pattern.replace('COMMAND', 'cairn (.+?)'), 'm').exec(printed) ?? []
  if (line === undefined) throw new Error(`no advice matches ${pattern}:\n${printed}`)
  return line
}

const advice = suite('advised commands')

advice('the hints lead from a first start to a recovery', () =>
  simulate(SEED, async (sim) => {
    const [a, b] = [sim.host('a'), sim.host('b')]
    const files = randomFiles(sim, 'photo', 2, 1_000)
    a.writeFiles('/photos', files)

    const noNode = await a.cairn(`${HOME} status`, { exit: 3 })
    await a.start(`${advised(noNode, 'try: COMMAND ·')} --replicas 2 --capacity 64MiB`)
    const onLoopback = await a.cairn(`${HOME} invite`)
    await a.cairn(advised(onLoopback, 'again: COMMAND;'))
    await sim.until('a has stopped', () => !a.isRunning)
    await a.start(advised(onLoopback, '; COMMAND$'))

    const refused = await b.cairn(`${HOME} join ${a.machine.address}:4001`, { exit: 8 })
    assert.match(refused.stderr, /^error: .+ private network.+\n {2}try: .+$/)
    const invited = await a.cairn(`${HOME} invite`, { prints: /On the other machine: cairn join / })
    const joining = advised(refused, ': COMMAND$').replace('INVITE', invited.stdout)
    await b.start(`${joining} --name b --listen 0.0.0.0:4001 --capacity 64MiB`)
    const status = () => a.cairn(`${HOME} status`, { exit: 'any' })
    const untilStatus = (pattern: RegExp) =>
      sim.until(`the status matches ${pattern}`, async () => pattern.test((await status()).stdout))
    await untilStatus(/^HEALTHY[\s\S]+ 2 alive/)

    const backUp = `${HOME} --key mine backup /photos --name signed --encrypt`
    const created = await a.cairn(advised(await a.cairn(backUp, { exit: 4 }), 'create it with COMMAND;'))
    await a.cairn(advised(created, 'restores it: COMMAND$'))
    const saved = await a.cairn(backUp)
    // A simulated process has no working directory of its own.
    await a.cairn(advised(saved, 'Restore with: COMMAND$').replace('-o ', '-o /'))
    assert.equal(a.readFiles('/restored-photos'), files)
    await a.cairn(
      advised(await a.cairn(`${HOME} --key mine ref get none`, { exit: 4 }), 'try: COMMAND lists'),
      {
        prints: /signed/
      }
    )

    await a.cairn(`${HOME} put /photos --name photos`)
    await a.cairn(advised(await a.cairn(`${HOME} rm photos/photo0`), 'To undo: COMMAND {2}'))
    await untilStatus(/^HEALTHY/)

    b.replaceDisk()
    await untilStatus(/photos: no quorum/)
    const preview = await a.cairn(advised(await status(), 'photos: no quorum.+: COMMAND$'), { exit: 2 })
    await a.cairn(advised(preview, 'lost for good, run COMMAND$'), { prints: /Recovered/ })
    await a.cairn(`${HOME} ref get photos --latest`)
  })
)

advice.run()
