/** The user of the test: runs commands and requests through one node, and disturbs some of the commands. */
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { type Client, createClient } from '@cairn/client'
import { bestRef, pick, type Random } from '@cairn/core'
import * as assert from 'uvu/assert'
import { EXIT } from '../../packages/cli/test/support/internals.ts'
import type { Exit } from '../../packages/cli/test/support/run.ts'
import { inProcess } from '../../packages/cli/test/support/scope.ts'
import { failProposals } from '../../packages/node/test/support/failed-proposals.ts'
import { shellOf } from '../../packages/node/test/support/nodes.ts'
import { commandIn } from './coverage.ts'
import type { Network, Server } from './network.ts'
import { BUSY_BUCKETS, type Expected, type Writers } from './writers.ts'

/** Ctrl-C after one of the command's requests, or an update that fails after it has claimed its blocks. */
type Disturbance = 'interrupt' | 'failed-vote'

/** Turns a command that hangs into a failure that names it. */
const COMMAND_LIMIT = '120s'

export interface RunOptions {
  /** The exit codes to accept. By default only 0. */
  exits?: readonly number[]
  stdin?: string
  home?: string
}

export interface World {
  readonly network: Network
  readonly writers: Writers
  readonly expected: Expected
  /** The commands so far, for the report of a failure. */
  readonly trace: string[]
}

export interface Operator extends World, Server {
  readonly random: Random
  readonly client: Client
  /** Runs a command, whose arguments contain no spaces, and returns its output. */
  run(line: string, options?: RunOptions): Promise<string>
  /** Runs a command with a disturbance, and returns whether it succeeded nevertheless. */
  disturb(line: string, disturbance: Disturbance): Promise<boolean>
  /** Runs a command to its end, mostly after a disturbed attempt. */
  retry(line: string): Promise<void>
  /** Like `retry`, for a command that finds nothing to do once the first attempt has taken effect. */
  remove(line: string): Promise<void>
  /** Requests a route that no command uses. A body that is no string is sent as JSON. */
  request<T>(method: string, path: string, body?: unknown): Promise<T>
  /** Writes a folder with `a` and `sub/b`. Returns its path, and expects them below `name` on request. */
  tree(label: string): Promise<{ path: string; expectAt(name: string): void }>
}

export type Steps = Record<string, (operator: Operator) => Promise<void>>

export function operatorOf(world: World, server: Server, random: Random): Operator {
  const { network, trace, expected } = world
  const { url, node } = server
  const execute = async (
    line: string,
    { stdin = '', home = network.home }: RunOptions = {}
  ): Promise<Exit> => {
    const args = [...line.split(' '), '--home', home, '--node', url, '--timeout', COMMAND_LIMIT]
    const result = await inProcess(args, node.token, stdin)
    trace.push(`${node.name}: cairn ${line}: exit ${result.exit}`)
    return result
  }
  const run: Operator['run'] = async (line, options = {}) => {
    const { exit, stdout, stderr } = await execute(line, options)
    assert.ok(
      (options.exits ?? [EXIT.ok]).some((one) => one === exit),
      `cairn ${line}: exit ${exit}\n${stdout}${stderr}`
    )
    network.used.add(commandIn(line))
    return stdout.trim()
  }
  const disturb: Operator['disturb'] = async (line, disturbance) => {
    const after = pick(random, 3)
    const restore = disturbance === 'interrupt' ? interruptAfter(network, after) : failVote(server, line)
    const { exit } = await execute(line).finally(restore)
    if (exit === EXIT.ok) network.used.add(commandIn(line))
    return exit === EXIT.ok
  }
  const retry = async (line: string, exits: readonly number[]): Promise<void> => {
    const disturbance = (['interrupt', 'failed-vote', undefined] as const)[pick(random, 3)]
    if (disturbance === undefined) await run(line)
    else if (!(await disturb(line, disturbance))) await run(line, { exits })
  }
  return {
    ...world,
    ...server,
    random,
    run,
    disturb,
    client: createClient({ url, token: node.token, secrets: [network.secret] }),
    retry: (line) => retry(line, [EXIT.ok]),
    remove: (line) => retry(line, [EXIT.ok, EXIT.notFound]),
    async request(method, path, body) {
      const isJson = typeof body === 'object'
      const response = await fetch(url + path, {
        method,
        headers: {
          authorization: `Bearer ${node.token}`,
          ...(isJson && { 'content-type': 'application/json' })
        },
        body: isJson ? JSON.stringify(body) : ((body as string | undefined) ?? null)
      })
      const text = await response.text()
      assert.ok(response.ok, `${method} ${path}: ${response.status} ${text}`)
      return response.headers.get('content-type')?.includes('json') ? JSON.parse(text) : text
    },
    async tree(label) {
      const path = join(network.folder, 'trees', label)
      // All trees share a block, which no removal may take from the others.
      const files = Object.entries({ a: label.padEnd(300, '.'), 'sub/b': 'shared'.repeat(50) })
      for (const [file, content] of files) {
        await mkdir(dirname(join(path, file)), { recursive: true })
        await writeFile(join(path, file), content)
      }
      const expectAt = (name: string): void => {
        for (const [file, content] of files) expected.set(`${name}/${file}`, content)
      }
      return { path, expectAt }
    }
  }
}

function interruptAfter(network: Network, responses: number): () => void {
  let left = responses
  network.onResponse = () => void (left-- === 0 && process.emit('SIGINT', 'SIGINT'))
  return () => {
    network.onResponse = undefined
  }
}

/** Fails the node's next update, unless that is one of the writers' commits, which change no setting. */
function failVote({ node }: Server, line: string): () => void {
  const busyTarget = BUSY_BUCKETS.find((name) => line.startsWith(`ref set ${name} `))
  let hasFailed = false
  return failProposals(node, ({ id, name, replicas, keep }) => {
    // Background work on another name must not take the failure that a step relies on.
    if (hasFailed || name !== (busyTarget ?? name)) return false
    const before = bestRef(shellOf(node).core.refs, id)
    const isSetting = replicas !== before?.replicas || keep !== before.keep
    hasFailed = isSetting || !BUSY_BUCKETS.some((busy) => busy === name)
    return hasFailed
  })
}
