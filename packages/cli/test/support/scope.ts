/** Fixture: one real node, a sample tree, and the CLI run in-process to avoid its startup time. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { PassThrough } from 'node:stream'
import { serveNode } from '@cairn/gateway'
import { type CairnNode, createNode } from '@cairn/node'
import * as assert from 'uvu/assert'
import { EXIT } from '../../src/output/failure.ts'
import { buildProgram } from '../../src/program.ts'
import { secretsOf } from '../../src/session/secret.ts'
import type { Program } from '../../src/session/session.ts'
import type { Exit } from './run.ts'

export const FILES: Record<string, Buffer> = {
  'a.txt': Buffer.from('a'),
  'back\\slash': Buffer.from('b'),
  empty: Buffer.alloc(0),
  'sub/big': Buffer.alloc(2_500_000, 'big'),
  'sub/new\nline': Buffer.from('c')
}

export interface Scope {
  node: CairnNode
  /** The URL of the node's HTTP API. */
  url: string
  /** A temporary folder that contains `tree`, with the files of FILES. */
  folder: string
  cairn(...args: string[]): Promise<Exit>
  /** Runs `cairn put` and returns the printed CID. */
  put(...args: string[]): Promise<string>
  /** Restarts the node, which replaces `node` and `url`. */
  restart(whileStopped: (home: string) => Promise<void>): Promise<void>
}

/** Advised commands repeat these options. Only `test/simulation/advice.ts` checks that. */
const SELECTION = /(?<=\bcairn) --home \S+(?: --node \S+)?/g

/** A terminal whose user agrees to a confirmation, once `meanwhile` has finished. */
function agreeingTerminal(stderr: PassThrough, meanwhile: () => Promise<void>): PassThrough {
  const stdin = Object.assign(new PassThrough(), { isTTY: true })
  const write = stderr.write.bind(stderr)
  stderr.write = (text: string) => {
    if (text.includes('Continue?')) void meanwhile().then(() => stdin.end('yes\n'))
    return write(text)
  }
  return stdin
}

/**
 * @param token the node's API token
 * @param input the text of stdin, or what happens while a terminal waits for a confirmation
 */
export async function inProcess(
  args: readonly string[],
  token = '',
  input?: string | (() => Promise<void>)
): Promise<Exit> {
  const [out, err] = [new PassThrough(), new PassThrough()]
  const texts = [out, err].map((stream) => stream.setEncoding('utf8').toArray())
  const piped = typeof input === 'string' ? new PassThrough().end(input) : process.stdin
  const stdin = typeof input === 'function' ? agreeingTerminal(err, input) : piped
  const streams = { stdin, stdout: out, stderr: err } as unknown as Program['streams']
  const program: Program = { streams, exit: EXIT.ok }
  process.env.CAIRN_TOKEN = token
  try {
    const root = await buildProgram(program, args)
    await root.parseAsync([...args], { from: 'user' })
  } finally {
    delete process.env.CAIRN_TOKEN
    out.end()
    err.end()
  }
  const [stdout, stderr] = (await Promise.all(texts)).map((parts) => parts.join('').replace(SELECTION, ''))
  return { exit: program.exit, stdout: stdout as string, stderr: stderr as string }
}

/** @param create the network; by default a private one with one replica */
export async function inScope(
  use: (scope: Scope) => Promise<void>,
  create: NonNullable<Parameters<typeof createNode>[0]['create']> = { open: false, replicas: 1 }
): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-checks-'))
  const capacity = 512 * 1024 * 1024
  const stops: (() => Promise<unknown>)[] = []
  const stop = async () => {
    for (const one of stops.splice(0).reverse()) await one()
  }
  try {
    for (const [path, content] of Object.entries(FILES)) {
      await mkdir(dirname(join(folder, 'tree', path)), { recursive: true })
      await writeFile(join(folder, 'tree', path), content)
    }
    const home = join(folder, 'home')
    const start = async () => {
      const listen = ['/ip4/127.0.0.1/tcp/0']
      const node = await createNode({ home, capacity, create, local: true, listen, secrets: secretsOf(home) })
      stops.push(() => node.stop())
      const server = await serveNode(node, { onStop: () => {} })
      stops.push(() => server.close())
      return { node, url: server.url }
    }
    const scope: Scope = {
      ...(await start()),
      folder,
      cairn: (...args) => inProcess([...args, '--home', home, '--node', scope.url], scope.node.token),
      async put(...args) {
        const { exit, stdout, stderr } = await scope.cairn('put', '-Q', ...args)
        assert.is(exit, 0, stderr)
        return stdout.trim()
      },
      async restart(whileStopped) {
        await stop()
        await whileStopped(home)
        Object.assign(scope, await start())
      }
    }
    await use(scope)
  } finally {
    await stop().finally(() => rm(folder, { recursive: true, force: true }))
  }
}
