/** The systems under comparison, with one node at each site. Both sync their three replicas. */
import { join } from 'node:path'
import { type Daemons, run, until } from '../daemons.ts'
import type { Endpoint } from '../s3-client.ts'
import { argsOf, cairn } from '../systems/cairn.ts'
import { garage, startGarage } from '../systems/garage.ts'
import type { Site } from './emulator.ts'

export interface Deployment {
  sites: readonly Site[]
  directory: string
  daemons: Daemons
}

const S3_PORT = 7_480

/** `start` returns the endpoint at the first site. That of Cairn is the same at every site. */
export const SYSTEMS = [
  { name: cairn.name, version: cairn.version, start: startCairn },
  {
    name: garage.name,
    version: garage.version,
    start: ({ directory, daemons, sites }: Deployment) =>
      startGarage(directory, daemons, sites, { fsync: true })
  }
]

/** The `cairn` command at site `k`. */
export function cairnAt({ sites, directory }: Deployment, k: number, ...args: string[]) {
  return (sites[k] as Site).command(process.execPath, argsOf('--home', join(directory, `${k}`), ...args))
}

export async function startCairn(deployment: Deployment): Promise<Endpoint> {
  const { sites, daemons } = deployment
  const json = async (k: number, ...args: string[]) => {
    const output = await run(...cairnAt(deployment, k, '--json', ...args))
    return JSON.parse(output.split('\n')[0] ?? '')
  }
  let env = {}
  for (const [k, { address }] of sites.entries()) {
    const flags = [
      '--listen',
      `${address}:4001`,
      '--s3',
      '--s3-port',
      `${S3_PORT}`,
      '--while-pid',
      `${process.pid}`
    ]
    await daemons.start(...cairnAt(deployment, k, 'start', ...flags), env)
    if (k === 0) env = { CAIRN_JOIN: (await until('Cairn is up', () => json(0, 'invite'))).invite }
  }
  for (const k of sites.keys()) {
    await until('the nodes have met', async () => {
      const { alive } = await json(k, 'status')
      if (alive !== sites.length) throw new Error(`${alive} are online`)
    })
  }
  const { id, secret } = await until('Cairn has a key', () => json(0, 's3', 'keys', 'add'))
  return { url: `http://127.0.0.1:${S3_PORT}`, id, secret }
}
