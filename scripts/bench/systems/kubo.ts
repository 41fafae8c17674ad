/** Kubo driver: one node. The `test` profile listens on loopback only and contacts no other peer. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer, json } from 'node:stream/consumers'
import { type Daemons, run, until } from '../daemons.ts'
import type { FileStore, ObjectStore } from '../features/drivers.ts'
import { exchange } from '../http-client.ts'
import { versionIn } from '../system.ts'

/** The options that give the same chunks as Cairn's. */
const CHUNKING = ['cid-version=1', 'raw-leaves=true', 'chunker=size-1048576']
const BOUNDARY = 'boundary-8f3a61c0d94b47e2'

export const kuboVersion = async (): Promise<string> => versionIn(await run('ipfs', ['version']))

export async function startKubo(
  home: string,
  daemons: Daemons
): Promise<{ cli: FileStore; rpc: ObjectStore }> {
  const env = { IPFS_PATH: home, IPFS_TELEMETRY: 'off' }
  await run('ipfs', ['init', '--profile=test'], env)
  await daemons.start('ipfs', ['daemon', '--routing=none'], env)
  const multiaddr = await until('Kubo is up', () => readFile(join(home, 'api'), 'utf8'))
  const add = ['add', '--quieter', '--recursive', ...CHUNKING.map((option) => `--${option}`)]
  return {
    cli: {
      put: (path) => run('ipfs', [...add, path], env),
      get: (cid, output) => run('ipfs', ['get', '--output', output, cid], env)
    },
    rpc: rpcStore(`http://127.0.0.1:${multiaddr.split('/').at(-1)}/api/v0/`)
  }
}

function rpcStore(api: string): ObjectStore {
  const headers = { 'content-type': `multipart/form-data; boundary=${BOUNDARY}` }
  const head = Buffer.from(`--${BOUNDARY}\r\nContent-Disposition: form-data; name="file"\r\n\r\n`)
  const tail = Buffer.from(`\r\n--${BOUNDARY}--\r\n`)
  return {
    async put(_key, bytes) {
      const body = Buffer.concat([head, bytes, tail])
      const response = await exchange(new URL(`add?${CHUNKING.join('&')}`, api), {
        method: 'POST',
        headers,
        body
      })
      return ((await json(response)) as { Hash: string }).Hash
    },
    get: async (cid) => await buffer(await exchange(new URL(`cat?arg=${cid}`, api), { method: 'POST' }))
  }
}
