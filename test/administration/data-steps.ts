/** Steps that store, name and remove data. Each has names of its own, or a prefix in a busy bucket. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf } from '@cairn/blocks'
import { cairnBlockstore } from '@cairn/client/blockstore'
import { EXIT } from '../../packages/cli/test/support/internals.ts'
import type { Steps } from './operator.ts'

export const DATA_STEPS: Steps = {
  async names({ tree, retry, remove, run }) {
    const [first, second] = [await tree('first'), await tree('second')]
    await retry(`put ${first.path} --name site`)
    await retry('ref set site-copy site')
    await run(`put ${second.path} --name site --replicas 2`)
    await retry('ref set site-second site')
    await run('ref rollback site')
    await retry('ref set site site --keep 0 --lifetime 30d')
    await remove('ref rm site-copy --permanent')
    first.expectAt('site')
    second.expectAt('site-second')
  },
  async 'a name with its own key'({ tree, retry, run, network }) {
    const { path, expectAt } = await tree('signed')
    await run('key new mine')
    await run('key import again', { stdin: await run('key export mine') })
    await retry(`put ${path} --name signed --key mine`)
    await retry('ref set signed signed --replicas 2 --key again')
    expectAt(JSON.parse(await run('ref get signed --latest --json --key mine')).root)
    const { phrase } = JSON.parse(await run('key phrase --json'))
    await run('key recover', { stdin: phrase, home: join(network.folder, 'other-user') })
  },
  async pins({ tree, retry, remove, run }) {
    const { path, expectAt } = await tree('pinned')
    const cid = await run(`put ${path} --only-cid`)
    await retry(`pin add ${cid} --title other --replicas 3`)
    await retry(`pin add ${cid} --title other --replicas 2`)
    await run(`car export ${cid} --output ${path}.car`)
    await remove(`pin rm ${cid} --all --permanent`)
    await retry(`car import ${path}.car`)
    expectAt(cid)
  },
  async backups({ tree, retry, remove, run, home }) {
    const [first, second] = [await tree('monday'), await tree('tuesday')]
    await retry(`backup run ${first.path} --name docs --no-encrypt`)
    first.expectAt(JSON.parse(await run('ref get docs --latest --json')).root)
    await retry(`backup run ${second.path} --name docs --no-encrypt`)
    second.expectAt('docs')
    await retry(`backup run ${first.path} --name old-docs --no-encrypt`)
    await writeFile(join(first.path, 'private'), 'private')
    await retry(`backup run ${first.path} --name old-docs --no-encrypt`)
    await remove('backup rewrite old-docs --exclude private --yes')
    await remove('backup rm old-docs')
    await retry('backup redate docs --yes')
    await retry('backup publish docs')
    await run(`backup schedule ${second.path} --name docs --every 1d`, { home })
    await run('backup unschedule docs', { home })
  },
  async 'the trash of a busy bucket'({ client, expected, remove, run, request }) {
    await client.bucket('busy').put('trashed/back', 'back'.repeat(50))
    await client.bucket('busy').put('trashed/gone', 'gone'.repeat(50), { ack: 'all' }) // as an upload
    await run('rm busy/trashed/back')
    await remove('trash restore busy')
    await remove('rm busy/trashed/gone')
    await remove('trash purge busy --yes')
    await request('POST', '/v1/buckets/busy/move', { from: 'trashed/back', to: 'trashed/moved' })
    expected.set('busy/trashed/moved', 'back'.repeat(50))
  },
  async 'a blockstore in a busy bucket'({ client, expected }) {
    const store = cairnBlockstore(client, 'busy')
    const [kept, deleted] = [Buffer.from('a kept block'), Buffer.from('a deleted block')]
    await Promise.all([kept, deleted].map((bytes) => store.put(cidOf(bytes), bytes)))
    await store.delete(cidOf(deleted))
    expected.set(`busy/${cidOf(kept)}`, `${kept}`)
  },
  async encryption({ client, expected, tree, retry, run, url }) {
    const { path, expectAt } = await tree('private')
    await retry(`put ${path} --name private --encrypt`)
    await retry('ref set private private --replicas 2')
    await run(`share private/a --expires 1d --at ${url}`)
    expectAt('private')
    await retry('s3 bucket sealed --encrypt')
    const bucket = client.bucket('sealed')
    for (const key of ['a', 'b']) await bucket.put(key, key.repeat(200))
    await client.trash.delete('sealed', ['b'])
    await retry('s3 quota sealed --objects 10')
    await bucket.put('c', 'c'.repeat(200))
    for (const key of ['a', 'c']) expected.set(`sealed/${key}`, key.repeat(200))
  },
  async mirrors({ tree, retry, remove, run }) {
    const { path, expectAt } = await tree('mirrored')
    await retry('mirror add busy')
    await run(`put ${path} --name mirrored`)
    await retry('mirror add mirrored --wait')
    expectAt(JSON.parse(await run('mirror promote mirrored --name promoted --json')).ref.root)
    await retry('ref share promoted')
    await remove('rm mirrored --permanent')
    await remove('mirror rm busy')
  },
  async recovery({ tree, retry, run }) {
    const { path, expectAt } = await tree('recovered')
    await run(`put ${path} --name recovered`)
    // Not on a busy bucket: a forced recovery may leave concurrent writes in a fork.
    await retry('ref recover recovered --yes')
    await run('ref resolve recovered', { exits: [EXIT.usage] })
    await retry('recover --yes')
    expectAt('recovered')
  },
  async import({ client, expected, network, retry, s3Url }) {
    const { accessKeyId, secretAccessKey } = network.credentials
    const none = join(network.folder, 'none')
    Object.assign(process.env, { AWS_CONFIG_FILE: none, AWS_SHARED_CREDENTIALS_FILE: none, AWS_PROFILE: '' })
    Object.assign(process.env, { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey })
    await client.bucket('source').create({ encrypt: false })
    await client.bucket('source').put('imported', 'imported'.repeat(30))
    await retry(`import s3://source imported --endpoint ${s3Url}`)
    for (const name of ['source', 'imported']) expected.set(`${name}/imported`, 'imported'.repeat(30))
  },
  async 'files over HTTP'({ expected, request }) {
    const content = 'posted'.repeat(40)
    const { files } = await request<{ files: [{ cid: string }] }>('POST', '/v1/files', content)
    const [{ cid }] = files
    for (const key of ['kept', 'gone']) await request('PUT', `/name/busy/http/${key}`, content)
    await request('DELETE', '/name/busy/http/gone')
    const upload = `/v1/uploads/${'ab'.repeat(16)}`
    await request('POST', `${upload}/keep`, { cids: [cid] })
    await request('POST', `${upload}/end`)
    await request('POST', '/v1/refs/self/posted/copies', { roots: [cid] })
    await request('POST', `/v1/content/${cid}?title=posted`)
    const { links } = await request<{ links: { id: string }[] }>('GET', '/v1/links')
    for (const { id } of links) await request('DELETE', `/v1/links/${id}`)
    await request('POST', `/v1/encrypted-thumbnails/${'a'.repeat(64)}`, { ciphertext: 'abcd' })
    for (const path of [cid, 'busy/http/kept']) expected.set(path, content)
  }
}
