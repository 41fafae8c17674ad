/** Cairn driver: the bundled CLI, started as the published one is, with default settings. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@cairn/client'
import { currentBundle } from '../../cli-bundle.mjs'
import { type Daemons, freePorts, run, until } from '../daemons.ts'
import { type Endpoint, send } from '../s3-client.ts'
import { type System, versionIn } from '../system.ts'

let command: string | undefined

export function argsOf(...args: string[]): string[] {
  command ??= currentBundle('modules')
  if (command === undefined) throw new Error('the CLI is not built: start this with `npm run bench`')
  return [command, ...args]
}

export const cli = (...args: string[]): Promise<string> => run(process.execPath, argsOf(...args))

export async function startNode(
  home: string,
  daemons: Daemons,
  flags: string[],
  env: object = {},
  program = argsOf()[0] as string
) {
  const own = ['--home', home, '--port', '0', '--listen', '127.0.0.1:0', '--while-pid', `${process.pid}`]
  await daemons.start(process.execPath, [program, 'start', ...own, ...flags], env)
  return await until('Cairn is up', async () => {
    const { url } = JSON.parse(await readFile(join(home, 'running.json'), 'utf8'))
    const client = createClient({ url, token: (await readFile(join(home, 'token'), 'utf8')).trim() })
    await client.node()
    return client
  })
}

export interface NetworkSetup {
  nodes?: number
  /** The entry point of the CLI. */
  program?: string
  /** Whether the endpoint's key opens encrypted buckets. */
  hasPrivateKey?: boolean
  /** Further ones for the first node. */
  flags?: readonly string[]
}

/** Starts nodes in the folders `0`, `1` and so on. The first serves S3, and has an empty bucket. */
export async function startNetwork(
  directory: string,
  daemons: Daemons,
  { nodes = 3, program, hasPrivateKey = false, flags = [] }: NetworkSetup = {}
): Promise<Endpoint> {
  const [port] = await freePorts(1)
  const own = ['--s3', '--s3-port', `${port}`, ...(nodes === 1 ? ['--replicas', '1'] : [])]
  const first = await startNode(join(directory, '0'), daemons, [...own, ...flags], {}, program)
  const env = { CAIRN_JOIN: await first.invite() }
  const homes = Array.from({ length: nodes - 1 }, (_, i) => join(directory, `${i + 1}`))
  await Promise.all(homes.map((home) => startNode(home, daemons, [], env, program)))
  const endpoint = await until(`Cairn has ${nodes} nodes and a key`, async () => {
    const [key] = await first.admin.s3Keys.list()
    if (key === undefined || (await first.status()).alive < nodes) throw new Error('not yet')
    return { url: `http://127.0.0.1:${port}`, id: key.id, secret: key.secret }
  })
  if (hasPrivateKey) await cli('--home', join(directory, '0'), 's3', 'keys', 'make-private', endpoint.id)
  await until('Cairn creates a bucket', () => send(endpoint, 'PUT', ''))
  return endpoint
}

export const cairn: System = {
  name: 'Cairn',
  acknowledgement:
    'Three replicas. The data is synced on every online replica, and the name on a ' +
    'majority. Reads are verified against the content hash.',
  version: async () => versionIn(await cli('--version')),
  startS3: startNetwork
}

export const uncompressed: System = {
  ...cairn,
  name: 'uncompressed',
  async startS3(directory, daemons) {
    const endpoint = await startNetwork(directory, daemons)
    await cli('--home', join(directory, '0'), 'network', 'set', 'compression', 'off')
    return endpoint
  }
}

export function cairnOn(nodes: number): System {
  return {
    ...cairn,
    name: `${nodes} nodes`,
    startS3: (directory, daemons) => startNetwork(directory, daemons, { nodes })
  }
}

/** @param program the entry point of another version's CLI */
export function earlierCairn(program: string): System {
  return {
    ...cairn,
    name: 'earlier',
    startS3: (directory, daemons) => startNetwork(directory, daemons, { program })
  }
}
