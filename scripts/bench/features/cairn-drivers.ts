/** A network of Cairn, and a driver for each of its interfaces. All requests go to the first node. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer, json } from 'node:stream/consumers'
import { getPath, putPath } from '@cairn/backup/fs'
import { type Client, createClient, secretOf } from '@cairn/client'
import { cairnTool } from '../backup-tools.ts'
import { type Daemons, freePorts } from '../daemons.ts'
import { exchange } from '../http-client.ts'
import { argsOf, cli, startNetwork } from '../systems/cairn.ts'
import { backupDriver, fileDriver, type ObjectStore, objectDriver } from './drivers.ts'
import { s3Store } from './s3-store.ts'
import type { Drivers } from './trial.ts'
import { webDriver } from './web-driver.ts'

export interface CairnSetup {
  nodes: number
  /** Makes encryption the default of the first node, and so of its CLI, its web UI and its buckets. */
  encrypt: boolean
}

export async function startCairn(folder: string, daemons: Daemons, setup: CairnSetup): Promise<Drivers> {
  const { nodes, encrypt } = setup
  const home = join(folder, '0')
  const cairn = (...args: string[]) => cli('--home', home, ...args)
  await mkdir(home)
  if (encrypt) await writeFile(join(home, 'cairn.toml'), 'encrypt = true\n')
  const secrets = encrypt ? [secretOf(await cairn('key', 'phrase'))] : []
  const files = `127.0.0.1:${(await freePorts(1))[0]}`
  const flags = ['--files', files]
  const endpoint = await startNetwork(folder, daemons, { nodes, hasPrivateKey: encrypt, flags })
  const { url } = JSON.parse(await readFile(join(home, 'running.json'), 'utf8'))
  const token = (await readFile(join(home, 'token'), 'utf8')).trim()
  const client = createClient({ url, token, secrets })
  await client.bucket('library').create({ encrypt })
  const drivers: Drivers = {
    cli: fileDriver({
      put: async (path) => (await cairn('put', path)).split(' ')[0] as string,
      get: (cid, target) => cairn('get', cid, '-o', target)
    }),
    backup: backupDriver(cairnTool(home, daemons, { program: argsOf()[0] as string, backupFlags: [] })),
    'library-files': fileDriver({
      put: async (path) => `${(await putPath(client, path, { encrypt })).cid}`,
      get: (cid, target) => getPath(client, cid, target)
    }),
    'library-values': objectDriver({
      put: async (_key, bytes) => `${(await client.put(bytes, { encrypt })).cid}`,
      get: async (cid) => await (await client.get(cid)).bytes()
    }),
    'library-bucket': objectDriver(bucketStore(client)),
    s3: objectDriver(s3Store(endpoint)),
    web: webDriver(() => cairn('open', '--no-browser'), setup)
  }
  return encrypt ? drivers : { ...drivers, ...httpDrivers(url, `http://${files}`, token) }
}

function bucketStore(client: Client): ObjectStore {
  const bucket = client.bucket('library')
  return {
    async put(key, bytes) {
      await bucket.put(key, bytes)
      return key
    },
    get: async (key) => (await (await bucket.get(key))?.bytes()) ?? new Uint8Array(),
    list: async (prefix) => (await bucket.list({ prefix })).length,
    remove: (key) => bucket.rm(key)
  }
}

/** HTTP serves no encrypted content. */
function httpDrivers(api: string, fileServer: string, token: string): Drivers {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/octet-stream' }
  const call = (method: string, path: string, body?: Buffer) =>
    exchange(new URL(path, fileServer), { method, headers, body })
  return {
    'http-values': objectDriver({
      async put(_key, bytes) {
        const { files } = (await json(await call('POST', `${api}/v1/files`, bytes))) as {
          files: [{ cid: string }]
        }
        return files[0].cid
      },
      get: async (cid) => await buffer(await call('GET', `/ipfs/${cid}`))
    }),
    'http-bucket': objectDriver({
      async put(key, bytes) {
        await buffer(await call('PUT', `/name/http/${key}`, bytes))
        return key
      },
      get: async (key) => await buffer(await call('GET', `/name/http/${key}`)),
      remove: async (key) => await buffer(await call('DELETE', `/name/http/${key}`))
    })
  }
}
