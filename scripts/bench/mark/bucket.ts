/** Marks of one node with a large bucket: first at rest, and then while a client overwrites objects. */
import { join } from 'node:path'
import { freePorts, until } from '../daemons.ts'
import { BUCKET, type Endpoint } from '../s3-client.ts'
import { fillBucket } from './bucket-fill.ts'
import { type LoadOptions, measureUnderLoad } from './busy-marks.ts'
import { type Probe, untilQuiet, withNode } from './probe.ts'
import { collectAll, measureQuietMark } from './quiet-mark.ts'
import { figure } from './report.ts'
import { reportSchedule } from './schedule.ts'
import { ONE_NODE, SMALL_DELETION_BLOCKS } from './store.ts'

export interface BucketOptions extends LoadOptions {
  directory: string
}

export async function measureBucket(options: BucketOptions): Promise<void> {
  const { directory, objects } = options
  const home = join(directory, `bucket-${objects}`)
  await withS3(home, async ({ client }) => {
    if ((await client.content.nameState(BUCKET)) === undefined) await fillBucket(client, objects)
    await collectAll(client)
  })
  // A new process, so that the memory of the fill does not count.
  await withS3(home, async (node, endpoint) => {
    await untilQuiet(node)
    console.log(`\nOne node with a bucket of ${figure(objects)} objects`)
    reportSchedule(await measureQuietMark(node, SMALL_DELETION_BLOCKS))
    if (options.minutes > 0) await measureUnderLoad(node, endpoint, options)
  })
}

async function withS3<T>(home: string, work: (node: Probe, endpoint: Endpoint) => Promise<T>): Promise<T> {
  const [port] = await freePorts(1)
  return await withNode(home, { flags: [...ONE_NODE, '--s3', '--s3-port', `${port}`] }, async (node) => {
    const { id, secret } = await until('S3 has a key', async () => {
      const [key] = await node.client.admin.s3Keys.list()
      if (key === undefined) throw new Error('not yet')
      return key
    })
    return await work(node, { url: `http://127.0.0.1:${port}`, id, secret })
  })
}
