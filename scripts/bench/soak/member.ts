/** One node of the soak test as a process, and the commands that its owner runs beside it. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '../../../test/support/eventually.ts'
import type { Namespace } from '../sites/emulator.ts'
import { argsOf } from '../systems/cairn.ts'

/** Only ends a start or a command that hangs, because the machine may be busy. */
const COMMAND_TIMEOUT_MS = 900_000
/** The exit codes of a command that did its work: with all copies, and with fewer. */
const DONE = [0, 6]

export interface Member {
  readonly name: string
  /** Has the data directory, the log and the owner's files. */
  readonly folder: string
  /** Exits that nobody asked for. */
  crashes: number
  /** Returns false if the node exits instead. */
  start(...args: string[]): Promise<boolean>
  stop(signal: NodeJS.Signals): Promise<void>
  /** Returns the fields of all lines of output. @throws Error unless the command did its work */
  cairn<T>(...args: string[]): Promise<T & { exit: number }>
  /** Uploads a file to the node's HTTP API. @throws Error */
  httpPut(path: string, file: string): Promise<unknown>
}

export function createMember(name: string, { command }: Namespace, directory: string): Member {
  const folder = join(directory, name)
  const home = join(folder, 'home')
  mkdirSync(folder)
  const read = (file: string) => readFileSync(join(home, file), 'utf8').trim()
  const execute = (program: string, args: string[], accepted: readonly unknown[]) =>
    new Promise<{ exit: number; stdout: string }>((resolve, reject) => {
      execFile(...command(program, args), { timeout: COMMAND_TIMEOUT_MS }, (error, stdout, stderr) => {
        const exit = error === null ? 0 : error.code
        const text = `${stderr} ${stdout}`
        if (accepted.includes(exit)) resolve({ exit: Number(exit), stdout })
        else reject(new Error(`exit code ${exit}: ${text.replace(/\s+/g, ' ')}`))
      })
    })
  let child: ChildProcess | undefined
  const member: Member = {
    name,
    folder,
    crashes: 0,
    async start(...args) {
      const flags = ['--home', home, '--name', name, '--port', '0', '--while-pid', `${process.pid}`]
      const log = openSync(join(folder, 'node.log'), 'a')
      const started = spawn(...command(process.execPath, argsOf(...args, ...flags)), {
        stdio: ['ignore', log, log]
      })
      closeSync(log)
      let isUp = false
      child = started.on('exit', () => {
        if (child !== started) return
        if (isUp) member.crashes++
        child = undefined
      })
      await eventually(`${name} is up`, COMMAND_TIMEOUT_MS, async () => {
        isUp = existsSync(join(home, 'running.json')) && JSON.parse(read('running.json')).pid === started.pid
        return isUp || child !== started || undefined
      })
      return isUp
    },
    async stop(signal) {
      const stopping = child
      child = undefined
      if (stopping?.kill(signal)) await once(stopping, 'exit')
    },
    async cairn(...args) {
      const { exit, stdout } = await execute(
        process.execPath,
        argsOf('--json', '--home', home, ...args),
        DONE
      )
      return Object.assign(
        {},
        ...stdout
          .split('\n')
          .filter(Boolean)
          .map((line) => JSON.parse(line)),
        { exit }
      )
    },
    async httpPut(path, file) {
      const flags = [
        '-sS',
        '--noproxy',
        '*',
        '--fail-with-body',
        '--oauth2-bearer',
        read('token'),
        '-T',
        file
      ]
      return await execute('curl', [...flags, JSON.parse(read('running.json')).url + path], [0])
    }
  }
  return member
}
