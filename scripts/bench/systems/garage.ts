/** Garage driver: nodes in one zone with a replication factor of 3. */
import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Daemons, freePorts, run, until } from '../daemons.ts'
import { BUCKET, REGION } from '../s3-client.ts'
import type { Host, System } from '../system.ts'

const LOCAL: Host = { address: '127.0.0.1', command: (program, args) => [program, args] }

async function startNode(home: string, host: Host, daemons: Daemons, settings: string) {
  const [rpc, s3] = (await freePorts(2)).map((port) => `${host.address}:${port}`)
  const config = `${home}.toml`
  await writeFile(
    config,
    `metadata_dir = ${JSON.stringify(join(home, 'meta'))}
data_dir = ${JSON.stringify(join(home, 'data'))}
replication_factor = 3
rpc_bind_addr = "${rpc}"
rpc_public_addr = "${rpc}"
${settings}

[s3_api]
s3_region = "${REGION}"
api_bind_addr = "${s3}"
`
  )
  await daemons.start(...host.command('garage', ['-c', config, 'server']), { RUST_LOG: 'garage=error' })
  const cli = (...args: string[]) => run(...host.command('garage', ['-c', config, ...args]))
  await until('Garage is up', () => cli('status'))
  return { cli, url: `http://${s3}`, address: await cli('node', 'id', '-q') }
}

export const garage: System = {
  name: 'Garage',
  acknowledgement: 'Three replicas. Two of them have the object; by default nothing is synced.',
  version: async () => (await run('garage', ['--version'])).split(' ')[1] ?? '',
  startS3: (directory, daemons) => startGarage(directory, daemons, [LOCAL, LOCAL, LOCAL])
}

/** Starts a node on each host, with an empty bucket. Returns the endpoint of the first. */
export async function startGarage(
  directory: string,
  daemons: Daemons,
  hosts: readonly Host[],
  { fsync = false } = {}
) {
  const rpcSecret = randomBytes(32).toString('hex')
  const settings = `rpc_secret = "${rpcSecret}"\ndata_fsync = ${fsync}\nmetadata_fsync = ${fsync}`
  const nodes: Awaited<ReturnType<typeof startNode>>[] = []
  for (const [k, host] of hosts.entries())
    nodes.push(await startNode(join(directory, `${k}`), host, daemons, settings))
  const [first, ...others] = nodes
  if (first === undefined) throw new RangeError('no host')
  const { cli, url } = first
  for (const { address } of others) await cli('node', 'connect', address)
  for (const { address } of nodes) {
    const [id = ''] = address.split('@')
    await until('Garage sees the node', () => cli('layout', 'assign', id, '-z', 'dc1', '-c', '100G'))
  }
  await cli('layout', 'apply', '--version', '1')
  await until('Garage creates a bucket', () => cli('bucket', 'create', BUCKET))
  const key = await cli('key', 'create', BUCKET)
  const [id = ''] = /\bGK[0-9a-f]+/.exec(key) ?? []
  const [secret = ''] = /\b[0-9a-f]{64}\b/.exec(key) ?? []
  await cli('bucket', 'allow', '--read', '--write', '--owner', BUCKET, '--key', id)
  return { url, id, secret }
}
