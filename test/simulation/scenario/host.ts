/** One machine as its owner sees it: commands, requests, files, and what can go wrong with it. */
import { readFileSync } from 'node:fs'
import { posix } from 'node:path'
import type { Client, ClientOptions } from '@cairn/client'
import type { Files } from '../../support/edits.ts'
import type { Library } from '../machine/bundle.ts'
import { runAs } from '../machine/context.ts'
import { contentOf, Disk } from '../machine/disk.ts'
import { fileCallsOf } from '../machine/file-calls.ts'
import { fetchOf } from '../machine/http.ts'
import {
  createProcess,
  cutPower,
  endProcess,
  INSTALL_DIRECTORY,
  type Line,
  type Machine,
  type Process,
  wallClockMs
} from '../machine/machine.ts'
import { USER_DIRECTORY } from '../machine/modules.ts'
import { type Spawned, type SpawnOptions, sendSignal, spawn } from '../machine/spawn.ts'
import { type S3Key, type S3Request, signedHeaders } from './s3-signature.ts'
import type { Simulation } from './simulate.ts'

export const DATA_DIRECTORY = `${USER_DIRECTORY}/.cairn`
const MANIFEST = readFileSync(new URL('../../../package.json', import.meta.url))
/** Longer words, such as invites, are cut short in the list of steps. */
const LONG_WORD = /(\S{40})\S+/g
/** A node logs these and carries on. They are bugs, in the node or in what the simulation offers to it. */
const PROGRAMMING_ERROR = /is not (?:a function|iterable|defined)|Cannot (?:read|set) properties/
/** The collector has miscounted. Damage to its index is detected earlier, by checksums. */
const MISCOUNT = /impossible reference count/
/** A mark has reached unclaimed blocks. It must not hide the fault that has left them so. */
/** Not the warning about claims that only an offline node may have. */
const RESCUE = /rescued .* from garbage collection.*, but unclaimed/

export type { Files }

export interface CommandOptions {
  /** The expected exit codes. 0 by default. */
  exit?: number | readonly number[] | 'any'
  /** Must match stdout or stderr. */
  prints?: RegExp
  stdin?: SpawnOptions['stdin']
  /** The command gets SIGINT when this resolves. */
  interruption?: Promise<void>
}

export interface CommandResult {
  exit: number
  /** Without the last newline. */
  stdout: string
  stderr: string
}

export interface S3Options extends Pick<S3Request, 'body' | 'headers'> {
  /** The expected status. 200 by default. */
  status?: number | 'any'
}

export class Host {
  readonly name: string
  readonly machine: Machine
  /** The output of its node, from all starts. */
  readonly log: string[] = []
  /** Signs the requests of `s3`. */
  s3Key: S3Key | undefined
  /** The virtual time at which its node last ended. */
  stoppedMs = 0
  readonly #sim: Simulation
  #node: Spawned | undefined

  constructor(sim: Simulation, machine: Machine) {
    this.#sim = sim
    this.name = machine.name
    this.machine = machine
    this.#install()
  }

  get isRunning(): boolean {
    return this.#node?.process.isDead === false
  }

  /** Switches the machine on, runs `cairn start …` or `cairn join …`, and resolves once the node is up. */
  async start(line: string): Promise<void> {
    this.#record(`cairn ${line}`)
    this.machine.isOn = true
    const up = Promise.withResolvers<void>()
    const node = this.#spawnCli({
      args: line.split(' '),
      onOutput: (_stream, bytes) => {
        if (bytes.length === 0) return
        const entry = `${this.#sim.timestamp()} ${this.name}| ${`${bytes}`.trimEnd()}`
        this.log.push(entry)
        if (process.env.CAIRN_TRACE === 'all') console.error(entry)
        const isUnexplainedRescue = RESCUE.test(entry) && !this.#sim.mayLackClaims
        if (PROGRAMMING_ERROR.test(entry) || MISCOUNT.test(entry) || isUnexplainedRescue)
          this.#sim.world.scheduler.fail(new Error(entry))
        if (bytes.includes(' is up ')) up.resolve()
      }
    })
    this.#node = node
    node.process.cleanups.add(() => (this.stoppedMs = this.#sim.world.scheduler.nowMs))
    void node.exited.then((exit) => up.reject(new Error(`the node of ${this.name} exited with ${exit}`)))
    await up.promise
  }

  /** Runs a command as a process of its own. Words are separated by spaces; there is no quoting. */
  async cairn(
    line: string,
    { exit = 0, prints, stdin, interruption }: CommandOptions = {}
  ): Promise<CommandResult> {
    this.#record(`cairn ${line}`)
    const output = { stdout: [] as Buffer[], stderr: [] as Buffer[] }
    const onOutput: SpawnOptions['onOutput'] = (stream, bytes) => output[stream].push(bytes)
    const command = this.#spawnCli({ args: line.split(' '), stdin, onOutput })
    void interruption?.then(() => sendSignal(command.process, 'SIGINT'))
    const code = await command.exited
    const stdout = `${Buffer.concat(output.stdout)}`.trimEnd()
    const stderr = `${Buffer.concat(output.stderr)}`.trimEnd()
    const printed = `${stdout}\n${stderr}`.trim()
    if (code !== 0)
      this.#record(`  exit code ${code}: ${/^error: .*/m.exec(printed) ?? printed.split('\n')[0]}`)
    if (process.env.CAIRN_TRACE === 'all') console.error(printed)
    if (exit !== 'any' && ![exit].flat().includes(code))
      throw new Error(`cairn ${line} exited with ${code} instead of ${exit}:\n${printed}`)
    if (prints?.test(printed) === false) throw new Error(`cairn ${line} did not print ${prints}:\n${printed}`)
    return { exit: code, stdout, stderr }
  }

  /** Reads a route of its node's HTTP API. It is not listed as a step, and suits polling. */
  async api<T>(path: string): Promise<T> {
    return JSON.parse(await this.#get(path))
  }

  /** The status with which its node answers an empty POST that carries this token. */
  async postWithToken(path: string, token: string): Promise<number> {
    this.#record(`POST ${path} with a token`)
    const headers = { authorization: `Bearer ${token}` }
    return (await this.#request(this.#endpoints().url + path, { method: 'POST', headers })).status
  }

  /** The value of one of its node's metrics. A name without labels gives the sum over all labels. */
  async metric(name: string): Promise<number> {
    const isSample = (line: string) => line.startsWith(`${name} `) || line.startsWith(`${name}{`)
    const lines = (await this.#get('/metrics')).split('\n').filter(isSample)
    if (lines.length === 0) throw new RangeError(`there is no metric ${name}`)
    return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0)
  }

  /** Sends a signed request to its node, which must run with `--s3`. */
  async s3(method: string, path: string, { status = 200, ...request }: S3Options = {}) {
    if (this.s3Key === undefined) throw new RangeError(`${this.name} has no s3Key`)
    this.#record(`S3 ${method} ${path}`)
    const url = new URL(path, this.#endpoints().s3)
    const headers = signedHeaders({ ...request, method, url }, this.s3Key, wallClockMs(this.machine))
    const response = await this.#request(url, { method, headers, body: (request.body ?? null) as BodyInit })
    const problem = response.status < 300 ? '' : /<Message>(.*)<\/Message>/.exec(`${response.body}`)?.[1]
    if (problem !== '') this.#record(`  status ${response.status}: ${problem}`)
    if (status !== 'any' && response.status !== status)
      throw new Error(`S3 ${method} ${path} answered ${response.status} instead of ${status}: ${problem}`)
    return response
  }

  /** Runs a program that uses the package, as a process of its own. Rejects if the machine fails first. */
  withLibrary<T>(what: string, program: (library: Library) => PromiseLike<T>): Promise<T> {
    this.#record(`library: ${what}`)
    const { process, library } = spawn(this.#sim.program, this.machine)
    return runToEnd(
      process,
      runAs(process, () => library().then(program))
    )
  }

  /** The same, with a client of its node. */
  withClient<T>(
    what: string,
    program: (client: Client) => PromiseLike<T>,
    options: ClientOptions = {}
  ): Promise<T> {
    const { url, token } = this.#endpoints()
    return this.withLibrary(what, ({ createClient }) => program(createClient({ ...options, url, token })))
  }

  /** Replaces a directory, durably. That works even while the disk fails. */
  writeFiles(directory: string, files: Files): void {
    const { disk } = this.machine
    const { writeError } = disk
    const calls = fileCallsOf(this)
    disk.writeError = undefined
    calls.rm(directory, { recursive: true, force: true })
    for (const [path, content] of Object.entries(files)) {
      calls.mkdir(posix.dirname(`${directory}/${path}`), { recursive: true })
      calls.writeFile(`${directory}/${path}`, content, { flush: true })
    }
    disk.writeError = writeError
  }

  readFiles(directory: string): Files {
    const entries = [...(this.machine.disk.lookup(directory)?.entries ?? [])].flatMap(([name, inode]) => {
      if (inode.entries === undefined) return [[name, contentOf(inode)]]
      return Object.entries(this.readFiles(`${directory}/${name}`)).map(([path, all]) => [
        `${name}/${path}`,
        all
      ])
    })
    return Object.fromEntries(entries)
  }

  /** Stops the node with SIGTERM, and then switches the machine off. */
  async shutDown(): Promise<void> {
    this.#record('shut down')
    if (this.#node !== undefined && this.isRunning) sendSignal(this.#node.process, 'SIGTERM')
    await this.#node?.exited
    this.machine.disk.syncAll()
    cutPower(this.machine)
  }

  /** SIGKILL: the kernel closes the node's sockets, and still writes its files. */
  kill(): void {
    this.#record('kill the node')
    if (this.#node !== undefined) sendSignal(this.#node.process, 'SIGKILL')
  }

  cutPower(): void {
    this.#record('power cut')
    cutPower(this.machine)
  }

  /** The machine fails, and gets an empty disk or an earlier `machine.disk.snapshot()`. It stays off. */
  replaceDisk(disk?: Disk): void {
    this.#record(disk === undefined ? 'lose the disk' : 'restore a snapshot of the disk')
    cutPower(this.machine)
    this.#sim.mayLackClaims = true
    this.machine.disk = disk ?? new Disk()
    this.#install()
  }

  /** While it is set, every write to the disk fails with this error. */
  setWriteError(code: Disk['writeError']): void {
    this.#record(code === undefined ? 'the disk works again' : `writes fail with ${code}`)
    this.machine.disk.writeError = code
  }

  setLine(line: Partial<Line>): void {
    this.#record(`line ${JSON.stringify(line)}`)
    Object.assign(this.machine.line, line)
  }

  /** Sets the error of the wall clock. The monotonic clock is not affected. */
  setClock(offsetMs: number): void {
    this.#record(`clock is off by ${offsetMs / 1000} s`)
    this.machine.clockOffsetMs = offsetMs
  }

  /** Gives its router, or else the machine, a new public address. Open connections stall. */
  changeAddress(): void {
    this.#record('new public address')
    const owner = this.machine.router ?? this.machine
    owner.address = this.#sim.publicAddress()
  }

  #install(): void {
    this.writeFiles(INSTALL_DIRECTORY, { 'package.json': MANIFEST })
    for (const directory of [USER_DIRECTORY, '/tmp']) fileCallsOf(this).mkdir(directory, { recursive: true })
    this.machine.disk.syncAll()
  }

  #spawnCli(options: SpawnOptions): Spawned {
    if (!this.machine.isOn) throw new RangeError(`${this.name} is switched off`)
    const spawned = spawn(this.#sim.program, this.machine, options)
    void spawned.cli() // a rejection is unhandled, as in Node, and fails the run
    return spawned
  }

  #endpoints(): { url: string; s3?: string; token: string } {
    const read = (name: string): string => `${fileCallsOf(this).readFile(`${DATA_DIRECTORY}/${name}`)}`
    return { ...JSON.parse(read('running.json')), token: read('token').trim() }
  }

  async #get(path: string): Promise<string> {
    const { url, token } = this.#endpoints()
    const { status, body } = await this.#request(url + path, {
      headers: { authorization: `Bearer ${token}` }
    })
    if (status !== 200) throw new Error(`GET ${path} on ${this.name} answered ${status}: ${body}`)
    return `${body}`
  }

  /** Like `curl`. Rejects if the connection or the machine fails. */
  async #request(url: string | URL, init: RequestInit) {
    const curl = createProcess(this.machine)
    const exchange = async () => {
      const response = await fetchOf(curl)(url, init)
      return { status: response.status, headers: response.headers, body: Buffer.from(await response.bytes()) }
    }
    return await runToEnd(curl, exchange())
  }

  #record(step: string): void {
    this.#sim.record(`${this.name}: ${step.replace(LONG_WORD, '$1…')}`)
  }
}

/** Ends the process with its work. The promises of a dead process never settle, so its end rejects. */
function runToEnd<T>(process: Process, work: Promise<T>): Promise<T> {
  return new Promise<T>((resolve, reject) => {
    process.cleanups.add(() => reject(new Error(`${process.machine.name} was switched off`)))
    work.then(resolve, reject)
  }).finally(() => endProcess(process))
}
