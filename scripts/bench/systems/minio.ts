/** MinIO driver: nodes with one drive each. */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { type Daemons, freePorts, run, until } from '../daemons.ts'
import { MINIO_ADDRESS } from '../network.ts'
import { type Endpoint, send } from '../s3-client.ts'
import type { System } from '../system.ts'

export const minio: System = {
  name: 'MinIO',
  acknowledgement:
    'Erasure coding with two data shards and one parity shard: half the bytes of three replicas, and one ' +
    'tolerated loss instead of two. Shards are synced.',
  version: async () => /\d{4}-\d\d-\d\d/.exec(await run('minio', ['--version']))?.[0] ?? '',
  startS3: (directory, daemons) => startMinio(directory, daemons, 3)
}

export async function startMinio(directory: string, daemons: Daemons, nodes: number): Promise<Endpoint> {
  const hosts = (await freePorts(nodes)).map((port) => `${MINIO_ADDRESS}:${port}`)
  const drives = hosts.map((host, i) => (nodes === 1 ? '' : `http://${host}`) + join(directory, `${i}`))
  const endpoint = { url: `http://${hosts[0]}`, id: 'bench', secret: randomUUID() }
  const env = {
    MINIO_ROOT_USER: endpoint.id,
    MINIO_ROOT_PASSWORD: endpoint.secret,
    MINIO_CI_CD: '1', // allows drives on the root file system
    MINIO_BROWSER: 'off',
    MINIO_UPDATE: 'off'
  }
  const flags = ['--quiet', '--certs-dir', join(directory, 'certs')]
  for (const host of hosts)
    await daemons.start('minio', ['server', ...flags, '--address', host, ...drives], env)
  await until('MinIO creates a bucket', () => send(endpoint, 'PUT', ''))
  return endpoint
}
