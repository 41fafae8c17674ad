/**
 * A first backup and its restore from a laptop without a node, behind an emulated line. restic uses the S3
 * port of the same node.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type BackupResults, LAPTOP_TITLE, record } from './backup-report.ts'
import { warmUp } from './backup-tools.ts'
import { type Daemons, run, until } from './daemons.ts'
import { useCubic } from './sites/congestion.ts'
import { type Line, type Site, withSites } from './sites/emulator.ts'

const LAPTOP_LINE: Line = { upMbit: 20, downMbit: 20, rttMs: 40, queueMs: 100, loss: 0 }
const NODE_LINE: Line = { ...LAPTOP_LINE, upMbit: 1_000, downMbit: 1_000 }
const API_PORT = 7_401
const S3_PORT = 7_480

interface Setup {
  /** The folder to back up. */
  folder: string
  scratch: string
  daemons: Daemons
  /** The entry point of Cairn's CLI, and the first of its two columns. */
  program: string
  column: number
  /** The path of its program. Undefined leaves it out. */
  restic: string | undefined
}

export async function measureFromLaptop(setup: Setup, results: BackupResults): Promise<void> {
  const { folder, scratch, daemons, program } = setup
  await withSites([NODE_LINE, LAPTOP_LINE], async (sites) => {
    const [server, laptop] = sites as [Site, Site]
    for (const site of sites) await useCubic(site)
    const env = await startNode(server, setup)
    const cairn = (...args: string[]) => {
      const target = ['--home', join(scratch, 'laptop'), '--node', `http://${server.address}:${API_PORT}`]
      return run(...laptop.command(process.execPath, [program, ...target, ...args]), env)
    }
    const restic = (...args: string[]) =>
      run(...laptop.command(setup.restic as string, ['--quiet', ...args]), env)
    const withCairn = (name: string, ...options: string[]) => ({
      backUp: () => cairn('backup', folder, '--name', name, ...options),
      restore: (target: string) => cairn('restore', name, '-o', target).then(() => target)
    })
    const withRestic = {
      backUp: () => restic('backup', folder),
      restore: (target: string) =>
        restic('restore', 'latest', '--target', target).then(() => join(target, folder))
    }
    const tools = new Map([
      [setup.column, withCairn('plain')],
      [setup.column + 1, withCairn('encrypted', '--encrypt')]
    ])
    if (setup.restic !== undefined) {
      await restic('init')
      tools.set(results.columns.length - 1, withRestic)
    }
    for (const [column, tool] of tools) {
      const step = async (title: string, sender: Site, action: () => Promise<string>): Promise<string> => {
        await warmUp([folder])
        await daemons.idle()
        const [before, startedMs] = [sender.sentBytes(), performance.now()]
        const output = await action()
        record(results.times, `${LAPTOP_TITLE}: ${title}`, column, performance.now() - startedMs)
        record(results.traffic, `${LAPTOP_TITLE}: ${title}`, column, sender.sentBytes() - before)
        return output
      }
      await step('first backup', laptop, tool.backUp)
      const copy = await step('restore', server, () => tool.restore(join(scratch, `restored-${column}`)))
      await run('diff', ['--recursive', '--brief', folder, copy])
    }
  })
}

/** Returns the environment with which both programs use the node. */
async function startNode({ address, command }: Site, { scratch, daemons, program }: Setup): Promise<object> {
  const home = join(scratch, 'node')
  const cairn = (...args: string[]) => command(process.execPath, [program, '--home', home, ...args])
  const ports = ['--host', address, '--port', `${API_PORT}`, '--s3', '--s3-port', `${S3_PORT}`]
  await daemons.start(...cairn('start', ...ports, '--replicas', '1', '--while-pid', `${process.pid}`))
  const key = await until('Cairn has a key', () => run(...cairn('--json', 's3', 'keys', 'add')))
  const { id, secret } = JSON.parse(key.split('\n')[0] ?? '')
  return {
    CAIRN_TOKEN: (await readFile(join(home, 'token'), 'utf8')).trim(),
    AWS_ACCESS_KEY_ID: id,
    AWS_SECRET_ACCESS_KEY: secret,
    RESTIC_REPOSITORY: `s3:http://${address}:${S3_PORT}/restic`,
    RESTIC_PASSWORD: 'x',
    RESTIC_CACHE_DIR: join(scratch, 'cache'),
    NO_PROXY: address
  }
}
