/** `cairn recover` and `cairn ref resolve` against real nodes. */
// limit: 600 s
// release only
// beside others
import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { GetObjectCommand, HeadBucketCommand } from '@aws-sdk/client-s3'
import type { Damage } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, healed, kill, met, type Node, withNodes } from '../support/nodes.ts'
import { s3ClientOf, WITH_S3 } from '../support/s3.ts'

const recovery = suite('recovery of a lost quorum')

recovery(
  'the last of three nodes refuses to guess, and one command makes all names writable again',
  withNodes(async ({ network }) => {
    const nodes = await network(3)
    await met(nodes)
    const [survivor, ...lost] = nodes as [Node, Node, Node]
    const run = (...args: string[]) => cairn(['--home', survivor.home, ...args])
    const client = clientOf([survivor])
    const { cid } = await client.put('content')
    for (const name of ['one', 'two']) await client.refs.set(name, cid)
    await client.refs.set('removed', cid)
    await client.refs.rm('removed')
    assert.match((await run('recover')).stderr, 'Nothing to recover.')
    await kill(lost)
    const dead = async () => (await client.peers()).filter(({ state }) => state === 'dead').length
    await eventually('both are reported dead', 60_000, async () => (await dead()) === 2 || undefined)
    const unknown = await run('ref', 'get', 'three')
    assert.match(unknown.stderr, '(1 of 3 voters online, 2 needed): cannot tell whether it exists')
    const problem =
      /! one: no quorum \(1 of 3 voters online\)\. Start .+ \(offline for .+ Only .+: cairn .+ recover$/m
    const [status, doctor] = await Promise.all([run('status'), run('doctor')])
    assert.equal([status.exit, doctor.exit], [6, 1])
    for (const { stdout } of [status, doctor]) assert.match(stdout, problem)
    const headers = { authorization: `Bearer ${survivor.token}` }
    const metrics = await (await fetch(`${survivor.url}/metrics`, { headers })).text()
    assert.ok(Number(/^cairn_names_without_quorum (\d+)$/m.exec(metrics)?.[1]) >= 2, metrics)
    assert.match(metrics, /^cairn_names_forked 0$/m)
    assert.match(
      metrics,
      /^cairn_name_problem\{.*name="one".*problem="no-quorum",command="cairn recover"\} 1$/m
    )
    const [shown, shownOne] = await Promise.all([run('recover'), run('ref', 'recover', 'one')])
    assert.is.not(shown.exit, 0)
    assert.match(shown.stdout, /\(directory of names\)[\s\S]*one[\s\S]*two/)
    const done = await run('recover', '--yes')
    assert.is(done.exit, 0, done.stderr)
    for (const { stderr } of [shown, shownOne, done])
      assert.match(stderr, /bypasses .+ \(offline for \d.+\n.+ may be the one that is cut off[\s\S]+ fork/)
    for (const name of ['one', 'two']) {
      const { root, epoch } = await client.refs.get(name, { latest: true })
      assert.equal([String(root), epoch], [String(cid), 1])
    }
    assert.is((await client.refs.set('three', cid)).sequence, 1)
    assert.is((await client.refs.set('removed', cid)).epoch, 1)
    assert.equal((await client.status()).nameProblems, [])
    const names = (await client.refs.list({ all: true })).map(({ name }) => name)
    assert.not.ok(
      names.some((name) => name.includes('directory')),
      names.join()
    )
    assert.match((await run('ref', 'resolve', 'one')).stderr, 'one has no fork')
  })
)

/** With three copies on five nodes, a tenth of the blocks is lost: some of this many, whichever they are. */
const FILES = 120

recovery(
  'after three of five nodes are destroyed, every object is either served or reported as lost',
  withNodes(async ({ network, folder }) => {
    const nodes = await network(5, { flags: WITH_S3 })
    const [survivor, , ...lost] = nodes as [Node, Node, ...Node[]]
    const run = (...args: string[]) => cairn(['--home', survivor.home, ...args])
    const client = clientOf([survivor])
    const keys = Array.from({ length: FILES }, (_, n) => `file-${1_000 + n}`)
    const source = join(folder, 'source')
    await mkdir(source)
    for (const key of keys) await writeFile(join(source, key), `backup of ${key}`)
    for (const flags of [['plain'], ['secret', '--encrypt']])
      assert.is((await run('put', source, '--name', ...flags)).exit, 0)
    const bucket = client.bucket('photos')
    await bucket.create()
    for (let at = 0; at < FILES; at += 15)
      await Promise.all(keys.slice(at, at + 15).map((key) => bucket.put(key, key)))
    await healed(nodes, 120_000)
    // A survivor that stood in for a slow holder has surplus copies, with which a name would lose nothing.
    for (const { home } of nodes.slice(0, 2)) {
      const collected = await cairn(['--home', home, 'gc', '--now'])
      assert.is(collected.exit, 0, collected.stderr)
    }
    await healed(nodes, 120_000)
    await kill(lost)
    const dead = async () => (await client.peers()).filter(({ state }) => state === 'dead').length
    await eventually('three are reported dead', 60_000, async () => (await dead()) === 3 || undefined)

    const done = await run('recover', '--yes', '--json')
    assert.is(done.exit, 7, done.stderr)
    const rows = done.stdout.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]))
    const damageOf = (name: string): Damage => rows.find((row) => row.name === name)?.damage
    for (const name of ['photos', 'plain', 'secret'])
      assert.ok(damageOf(name)?.blocks > 0, `${name}: ${done.stdout}`)
    const { verdict, nameProblems = [] } = await client.status()
    assert.equal([verdict, ...new Set(nameProblems.map(({ problem }) => problem))], ['lost', 'lost'])
    assert.is((await run('recover', '--yes')).exit, 0, 'no loss is new')

    const s3 = await s3ClientOf(survivor, await client.admin.s3Keys.add())
    const read = (Key: string) =>
      s3.send(new GetObjectCommand({ Bucket: 'photos', Key })).then(
        ({ Body }) => Body?.transformToString(),
        ({ name }: Error) => name
      )
    const { objects, ranges } = damageOf('photos')
    const isNamed = (key: string) => objects.some((one) => one.key === key)
    const gone: string[] = []
    for (const key of keys) {
      const value = await read(key)
      if (value !== 'DataLost') assert.equal([value, isNamed(key)], [key, false])
      else if (gone.push(key) && !isNamed(key))
        assert.ok(
          ranges.some(({ from, to }) => from <= key && (to === undefined || key < to)),
          key
        )
    }
    const [first = '', second = ''] = gone
    assert.is(await bucket.get(first).catch(({ code }) => code), 'DATA_LOST')
    assert.match((await run('cat', `photos/${first}`)).stderr, 'DATA_LOST')
    await bucket.put(first, 'again')
    const removed = await run('rm', `photos/${second}`)
    assert.is(removed.exit, 0, removed.stderr)
    await s3.send(new HeadBucketCommand({ Bucket: 'photos' }))
    assert.equal([await read(first), await read(second)], ['again', 'NoSuchKey'])

    for (const name of ['plain', 'secret']) {
      const target = join(folder, name)
      const got = await run('get', name, '-o', target)
      assert.is.not(got.exit, 0)
      // Nothing can be restored or named if the directory itself is lost.
      if (!existsSync(target)) continue
      for (const key of keys) {
        if (existsSync(join(target, key)))
          assert.is(await readFile(join(target, key), 'utf8'), `backup of ${key}`)
        else assert.match(got.stderr, `not restored: ${key}`)
      }
    }
    const again = await run('put', source, '--name', 'plain', '--no-encrypt')
    assert.is(again.exit, 6, `stored with two of three copies: ${again.stderr}`)
    assert.is((await run('get', 'plain', '-o', join(folder, 'again'))).exit, 0)
    for (const name of ['photos', 'plain', 'secret'])
      assert.is((await run('rm', name, '--yes', '--permanent')).exit, 0, name)
    s3.destroy()
  })
)

recovery.run()
