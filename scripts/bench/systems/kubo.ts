/** Kubo driver. The `test` profile listens on loopback only and contacts no other peer. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { run, until } from '../daemons.ts'
import { type System, versionIn } from '../system.ts'

/** The options that give the same chunks as Cairn's. */
const ADD = ['add', '--quieter', '--recursive', '--cid-version=1', '--raw-leaves', '--chunker=size-1048576']

export const kubo: System = {
  name: 'Kubo',
  acknowledgement: 'One node, with 1 MiB chunks as in Cairn. Blocks are written but not synced.',
  version: async () => versionIn(await run('ipfs', ['version'])),
  async startCli(home, daemons) {
    const env = { IPFS_PATH: home, IPFS_TELEMETRY: 'off' }
    await run('ipfs', ['init', '--profile=test'], env)
    await daemons.start('ipfs', ['daemon', '--routing=none'], env)
    await until('Kubo is up', () => readFile(join(home, 'api')))
    return {
      add: (path) => run('ipfs', [...ADD, path], env),
      get: (cid, output) => run('ipfs', ['get', '--output', output, cid], env)
    }
  }
}
