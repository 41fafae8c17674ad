/** SeaweedFS driver: one server with master, filer and S3, and three volume servers in one rack. */
import { randomUUID } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { freePorts, run, until } from '../daemons.ts'
import { send } from '../s3-client.ts'
import type { System } from '../system.ts'

const LOOPBACK = ['-ip=127.0.0.1', '-ip.bind=127.0.0.1']

export const seaweedfs: System = {
  name: 'SeaweedFS',
  acknowledgement:
    'Three volume servers (replication 002), one master and one filer. All three have the data and the ' +
    'filer alone has the metadata; by default nothing is synced.',
  version: async () => /\d+\.\d+/.exec(await run('weed', ['version']))?.[0] ?? '',
  async startS3(directory, daemons) {
    const ports = await freePorts(12)
    const take = (prefix: string): string[] => [
      `-${prefix}port=${ports.pop()}`,
      `-${prefix}port.grpc=${ports.pop()}`
    ]
    const folder = async (name: string): Promise<string> => {
      await mkdir(join(directory, name))
      return `-dir=${join(directory, name)}`
    }
    const [masterGrpc, master, s3Grpc, s3] = ports.splice(-4)
    const endpoint = { url: `http://127.0.0.1:${s3}`, id: 'bench', secret: randomUUID() }
    const server = [
      ...['server', await folder('0'), ...LOOPBACK, ...take('volume.'), ...take('filer.'), '-volume.max=100'],
      ...[`-master.port=${master}`, `-master.port.grpc=${masterGrpc}`, '-master.telemetry=false'],
      ...['-master.defaultReplication=002', '-filer', '-s3', '-s3.port.iceberg=0'],
      ...[`-s3.port=${s3}`, `-s3.port.grpc=${s3Grpc}`]
    ]
    const env = { AWS_ACCESS_KEY_ID: endpoint.id, AWS_SECRET_ACCESS_KEY: endpoint.secret }
    await daemons.start('weed', server, env)
    const member = [...LOOPBACK, '-max=100', `-master=127.0.0.1:${master}.${masterGrpc}`]
    for (const name of ['1', '2'])
      await daemons.start('weed', ['volume', await folder(name), ...member, ...take('')])
    await until('SeaweedFS creates a bucket', () => send(endpoint, 'PUT', ''))
    return endpoint
  }
}
