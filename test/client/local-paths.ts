/** `putPath` and `getPath`: local files and folders, with a program's own client. */
// beside others
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { getPath, putPath } from '@cairn/backup/fs'
import { type Client, type ClientOptions, createClient, newSeed } from '@cairn/client'
import { createNode } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { inScratch } from '../../packages/store/test/scratch.ts'
import { failureOf, randomBytes } from './support/world.ts'

const paths = suite('local paths')
const MIB = 1024 * 1024
const FILES = { 'a.txt': 'a', 'd/b.txt': 'b', 'd/skip.log': 'log', '.env': 'secret' }

interface Setup {
  client: Client
  connect(options: ClientOptions): Client
  /** A path in the scratch folder. `site` has `FILES`, and `home` is the default data directory. */
  at(...names: string[]): string
}

function withSite(body: (setup: Setup) => Promise<void>): () => Promise<void> {
  return () =>
    inScratch(async (folder) => {
      const at = (...names: string[]) => join(folder, ...names)
      process.env.CAIRN_HOME = at('home')
      for (const [path, text] of Object.entries(FILES)) {
        await mkdir(dirname(at('site', path)), { recursive: true })
        await writeFile(at('site', path), text)
      }
      const node = await createNode({ home: ':memory:', create: { replicas: 1 } })
      const { url, close } = await serveNode(node, { onStop: () => {} })
      try {
        const connect = (options: ClientOptions) => createClient({ url, token: node.token, ...options })
        await body({ client: node.client, connect, at })
      } finally {
        await close()
        await node.stop()
      }
    })
}

const listing = async (folder: string) => (await readdir(folder, { recursive: true })).sort()

paths(
  'a folder is stored without its hidden and excluded files, and comes back',
  withSite(async ({ client, at }) => {
    const put = await putPath(client, at('site'), { ref: 'site', exclude: ['*.log'], keep: 3 })
    assert.equal([put.files, put.complete, put.ref?.keep, put.skipped.hidden.paths], [2, true, 3, ['.env']])
    const entries = ['a.txt', 'd/b.txt'] as const
    const same = await client.putDir(entries.map((path) => ({ path, content: FILES[path] })))
    assert.is(`${put.cid}`, `${same.cid}`)
    assert.not(existsSync(at('home')), 'no data directory is created')

    const got = await getPath(client, 'site', at('copy'), { check: true })
    assert.equal([got.files, got.checked], [2, 2])
    assert.equal(await listing(at('copy')), ['a.txt', 'd', join('d', 'b.txt')])
    assert.is((await getPath(client, 'site/d/b.txt', at('copy'))).path, at('copy', 'b.txt'))
    assert.is((await putPath(client, at('site', 'a.txt'))).pin?.name, 'a.txt')
  })
)

paths(
  'a get that was cancelled resumes, and replaces other content only if it is forced',
  withSite(async ({ connect, at }) => {
    const client = connect({})
    for (const i of [1, 2, 3]) await writeFile(at('site', `${i}.bin`), randomBytes(4 * MIB, i))
    const { cid } = await putPath(client, at('site'), { digests: [] })
    const [cancel, reason] = [new AbortController(), new Error('enough')]
    const onProgress = ({ bytes }: { bytes: number }) => bytes > 4 * MIB && cancel.abort(reason)
    const cancelled = getPath(client, cid, at('copy'), { signal: cancel.signal, onProgress })
    assert.is(await cancelled.catch((error) => error), reason)
    const resumed = await getPath(client, cid, at('copy'))
    assert.ok(resumed.kept >= MIB, `${resumed.kept} bytes were present`)
    assert.ok((await readFile(at('copy', '3.bin'))).equals(randomBytes(4 * MIB, 3)))

    await writeFile(at('copy', 'a.txt'), 'mine')
    assert.is((await failureOf(getPath(client, cid, at('copy')))).code, 'FILE_EXISTS')
    assert.is(await readFile(at('copy', 'a.txt'), 'utf8'), 'mine')
    await getPath(client, cid, at('copy'), { force: true })
    assert.is(await readFile(at('copy', 'a.txt'), 'utf8'), 'a')
  })
)

paths(
  "a put follows the client's encryption, and never makes an encrypted name plain by default",
  withSite(async ({ connect, at }) => {
    const secrets = [newSeed()]
    const owner = connect({ secrets, encrypt: true })
    const first = await putPath(owner, at('site'), { ref: 'site' })
    assert.ok(await owner.content.isEncrypted(first.cid))
    await writeFile(at('site', 'a.txt'), 'changed')
    const second = await putPath(connect({ secrets }), at('site'), { ref: 'site' })
    assert.ok(await owner.content.isEncrypted(second.cid))
    await getPath(owner, 'site', at('copy'))
    assert.is(await readFile(at('copy', 'a.txt'), 'utf8'), 'changed')

    const keyless = connect({})
    await putPath(keyless, at('site'), { ref: 'visible' })
    await putPath(owner, at('site'), { ref: 'visible' })
    assert.is((await failureOf(putPath(keyless, at('site'), { ref: 'visible' }))).code, 'WRONG_SECRET')
    assert.is((await failureOf(putPath(keyless, at('site'), { encrypt: true }))).code, 'BAD_REQUEST')
    assert.not(existsSync(at('home')), 'no key is created')
  })
)

paths(
  'with a data directory, an update has caches there, and that directory is never stored',
  withSite(async ({ client, at }) => {
    const options = { ref: 'site', hidden: true, home: at('site', 'own') }
    await mkdir(options.home)
    const first = await putPath(client, at('site'), options)
    assert.ok((await listing(options.home)).some((path) => path.endsWith('.trees')))
    assert.is(`${(await putPath(client, at('site'), options)).cid}`, `${first.cid}`)
    await writeFile(at('site', 'a.txt'), 'A')
    await putPath(client, at('site'), options)
    assert.equal(await client.refs.diff('site'), [{ path: 'a.txt', what: 'changed' }])
  })
)

paths(
  'a token for one name is enough',
  withSite(async ({ client, connect, at }) => {
    const { token } = await client.admin.tokens.add({ may: ['read:site', 'name:site'] })
    const warnings: string[] = []
    const onWarning = (message: string) => warnings.push(message)
    for (const text of ['1', '2']) {
      await writeFile(at('site', 'a.txt'), text)
      await putPath(connect({ token }), at('site'), { ref: 'site', onWarning })
    }
    assert.is((await getPath(connect({ token }), 'site', at('copy'), { onWarning })).files, 3)
    assert.equal(warnings, [])
  })
)

paths(
  'a mistake in the arguments stores and writes nothing',
  withSite(async ({ client, at }) => {
    const messageOf = (call: Promise<unknown>) => call.then(String, String)
    assert.match(
      await messageOf(putPath(client, at('site'), { name: 'x' } as object)),
      /TypeError.*no option/
    )
    assert.match(await messageOf(putPath(client, '')), 'TypeError')
    assert.match(await messageOf(getPath(client, 'site', '')), 'TypeError')
    assert.match(await messageOf(putPath(client, at('absent'))), 'ENOENT')
    assert.match(await messageOf(putPath(client, at('site'), { keep: 3 })), /TypeError.*need a ref/)
    assert.match(await messageOf(putPath(client, at('site'), { ref: {} } as object)), /TypeError.*a name/)
    assert.match(await messageOf(putPath(client, at('site'), { exclude: '*' } as object)), /TypeError.*array/)
    assert.is((await failureOf(getPath(client, 'absent', at('copy')))).code, 'NOT_FOUND')
    const link = 'https://files.example/open/bafkqaaa/a.txt'
    assert.is((await failureOf(getPath(client, link, at('copy')))).code, 'BAD_REQUEST')
    assert.equal([await client.pins.list(), existsSync(at('copy'))], [[], false])
  })
)

paths(
  'a listener that throws fails its call, and nothing else',
  withSite(async ({ client, at }) => {
    const mine = new Error('mine')
    const onProgress = () => {
      throw mine
    }
    const errorOf = (call: Promise<unknown>) => call.then(String, (error: unknown) => error)
    assert.is(await errorOf(putPath(client, at('site'), { onProgress })), mine)
    const { cid } = await putPath(client, at('site'))
    assert.is(await errorOf(getPath(client, cid, at('copy'), { onProgress })), mine)
  })
)

paths.run()
