/** Rewrites that stop halfway, removals of partial states, and states that share a label. */
// limit: 300 s
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type BackupEvent, type BackupHost, createBackups } from '@cairn/backup'
import { type Client, createClient } from '@cairn/client'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { openHost } from '../src/session/host.ts'
import { inScope, type Scope } from './support/scope.ts'
import { titleAt } from './support/titles.ts'

const STOP = new Error('stopped')

async function withHost<T>(scope: Scope, use: (host: BackupHost) => Promise<T>): Promise<T> {
  process.env.CAIRN_TOKEN = scope.node.token
  try {
    const host = await openHost({ home: join(scope.folder, 'home'), node: [scope.url] })
    return await use(host)
  } finally {
    delete process.env.CAIRN_TOKEN
  }
}

async function write({ folder }: Scope, name: string, files: Record<string, string>): Promise<string> {
  await mkdir(join(folder, name), { recursive: true })
  for (const [file, content] of Object.entries(files)) await writeFile(join(folder, name, file), content)
  return join(folder, name)
}

/** Backs up the folder `name`, after these changes. Returns the title. */
async function save(scope: Scope, name: string, files: Record<string, string>, ...flags: string[]) {
  const saved = await scope.cairn('backup', await write(scope, name, files), '--name', name, ...flags)
  assert.is(saved.exit, 0, saved.stderr)
  return /^\w+@\S+/m.exec(saved.stdout)?.[0] ?? ''
}

/** Leaves a partial state of `b` with the first `count` files that no state has. */
async function saveSome(scope: Scope, files: Record<string, string>, count: number, encrypt = false) {
  const path = await write(scope, 'b', files)
  const controller = new AbortController()
  let partials = 0
  const emit = ({ type }: BackupEvent): void => {
    if (type === 'partial' && ++partials === count) controller.abort(STOP)
  }
  await withHost(scope, async (host) => {
    const options = { name: 'b', encrypt, onEvent: emit, signal: controller.signal }
    await createBackups(host)
      .run(path, options, { passMs: 0 })
      .catch((error) => assert.is(error, STOP))
  })
}

/** Oldest first. */
const titlesOf = async ({ cairn }: Scope, name: string): Promise<string[]> =>
  (await cairn('backup', 'ls', name)).stdout.match(/^\w+@\S+/gm)?.reverse() ?? []

/** A client whose process is killed after so many updates of names and pins. */
function killedAfter(client: Client, updates: number): Client {
  let left = updates
  const limited =
    <A extends unknown[], R>(update: (...args: A) => R) =>
    (...args: A): R => {
      if (left-- <= 0) throw STOP
      return update(...args)
    }
  const { refs, pins } = client
  return {
    ...client,
    putDir: limited(client.putDir),
    refs: { ...refs, set: limited(refs.set), rm: async (...args) => await limited(refs.rm)(...args) },
    pins: { ...pins, add: limited(pins.add), rm: limited(pins.rm) }
  }
}

/** Returns whether the rewrite has finished. */
function rewriteUntil(scope: Scope, name: string, updates: number): Promise<boolean> {
  return withHost(scope, async (host) => {
    const client = killedAfter(await host.client(), updates)
    const options = {
      exclude: ['/secret'],
      isDryRun: false,
      onMatch() {},
      onRewritten() {},
      async confirm() {}
    }
    try {
      await createBackups({ ...host, client: async () => client }).rewrite(name, options)
      return true
    } catch (error) {
      assert.is(error, STOP)
      return false
    }
  })
}

for (const flag of ['--encrypt', '--no-encrypt']) {
  test(`${flag}: a rewrite that is killed at any step costs no state, and can be repeated`, () =>
    inScope(async (scope) => {
      const { cairn } = scope
      // The steps are the same with encryption, so a sample shows that a repetition makes the same roots.
      const [first, stride] = flag === '--encrypt' ? [3, 4] : [1, 1]
      for (let [updates, hasFinished] = [first, false]; !hasFinished; updates += stride) {
        const name = `b${updates}`
        const titles = [
          await save(scope, name, { secret: 's', letter: `${name} 0` }, flag, '--keep-last', '3'),
          await save(scope, name, { letter: `${name} 1` })
        ]
        hasFinished = await rewriteUntil(scope, name, updates)
        // Half of the rewrites are repeated only after retention has seen what they have left.
        if (updates % 2 === 1) titles.push(await save(scope, name, { letter: `${name} 2` }))
        for (const [i, title] of titles.entries())
          assert.is((await cairn('cat', `${title}/letter`)).stdout, `${name} ${i}`)

        const again = await cairn('backup', 'rewrite', name, '--exclude', '/secret', '--yes')
        assert.ok(again.exit === 0 || again.exit === 4, again.stderr)
        assert.equal(await titlesOf(scope, name), titles, `after ${updates} updates`)
        assert.is((await cairn('backup', 'find', 'secret', name)).exit, 4)
        assert.is((await cairn('cat', `${name}/secret`)).exit, 4)
        assert.not.match((await cairn('ls')).stdout, '@rewrite')
        assert.match((await cairn('sums', name)).stdout, 'letter')
      }
    }))

  test(`${flag}: a rewrite removes files from the partial state, and keeps its other files`, () =>
    inScope(async (scope) => {
      const { cairn } = scope
      const rewritten = async (pattern: string) =>
        (await cairn('backup', 'rewrite', 'b', '--exclude', pattern, '--yes')).stdout.match(
          /^(rewrote|no).*/gm
        )
      const title = await save(scope, 'b', { y: 'y', z: 'z' }, flag)
      await saveSome(scope, { a: 'a', b: 'b', c: 'c' }, 2, flag === '--encrypt')
      assert.equal(await rewritten('/y'), [`rewrote ${title}`])
      assert.equal(await rewritten('/a'), ['rewrote b@partial'])
      assert.is((await cairn('cat', 'b@partial/a')).exit, 4)
      assert.is((await cairn('cat', 'b@partial/b')).stdout, 'b')
      assert.match((await cairn('backup', 'ls', 'b')).stderr, 'has not finished')
      assert.equal(await rewritten('/b'), ['no longer kept: b@partial'])
      assert.not.match((await cairn('ls')).stdout, 'partial')
    }))
}

test('purged paths leave states with different tops, and stay out of later runs', () =>
  inScope(async (scope) => {
    const { cairn } = scope
    const first = await save(scope, 'b', { secret: 'secret', letter: 'letter' })
    const paths = [join(scope.folder, 'b'), await write(scope, 'c', { secret: 'of another folder' })]
    const backUpBoth = () => cairn('backup', ...paths, '--name', 'b', '--exclude', '*.tmp')
    await backUpBoth()
    await cairn('rm', 'b')
    const done = await cairn('backup', 'rewrite', 'b', '--exclude', '/b/secret', '--yes')
    assert.match(done.stderr, 'Later runs exclude these paths too')
    assert.is((await cairn('cat', `${first}/secret`)).exit, 4)
    assert.match((await backUpBoth()).stderr, 'nothing has changed')
    assert.is((await cairn('cat', 'b/b/secret')).exit, 4)
    assert.is((await cairn('cat', 'b/c/secret')).exit, 0)
  }))

test('the replacement of an incomplete state of an earlier release is incomplete too', () =>
  inScope(async ({ cairn, url, node }) => {
    const client = createClient({ url, token: node.token })
    const files = ['letter', 'secret'].map((path) => ({ path, content: path }))
    const { cid } = await client.putDir(files, { name: titleAt('b', Date.now() - 60_000) })
    await client.refs.set('b', cid, { metadata: { 'backup.incomplete': `${cid}`.slice(-7) } })
    assert.is((await cairn('backup', 'rewrite', 'b', '--exclude', '/secret', '--yes')).exit, 0)
    assert.match((await cairn('backup', 'ls', 'b')).stdout, 'INCOMPLETE')
  }))

test('an encrypted run removes its plain partial state, and backup rm puts one in the trash', () =>
  inScope(async (scope) => {
    const { cairn } = scope
    await saveSome(scope, { a: 'a', z: 'z' }, 1)
    await save(scope, 'b', {}, '--encrypt')
    assert.is((await cairn('cat', 'b@partial/a')).exit, 4)

    await saveSome(scope, { a: 'new', b: 'b' }, 1, true)
    await cairn('backup', 'rm', 'b')
    assert.is((await cairn('cat', 'b@partial/a')).exit, 4)
    await cairn('trash', 'restore', 'b')
    assert.is((await cairn('cat', 'b@partial/a')).stdout, 'new')
    assert.match((await cairn('rm', 'b')).stderr, '1 state and a partial state')
  }))

test('states with one label have titles of their own, and count once for retention', () =>
  inScope(async (scope) => {
    const { cairn, folder } = scope
    const oldest = await save(scope, 'b', { letter: 'oldest' }, '--keep-last', '3')
    const label = await save(scope, 'b', { letter: 'first' })
    for (const letter of ['second', 'third']) {
      const root = await scope.put(await write(scope, 'other', { letter }))
      await cairn('pin', 'add', root, '--title', label)
    }
    const newest = await save(scope, 'b', { letter: 'newest' })
    const titles = await titlesOf(scope, 'b')
    const long = titles.slice(1, 3)
    assert.equal(titles, [oldest, ...long, label, newest])
    const letterOf = async (title: string) => (await cairn('cat', `${title}/letter`)).stdout
    assert.is(await letterOf(label), 'first')
    assert.equal((await Promise.all(long.map(letterOf))).sort(), ['second', 'third'])
    assert.is((await cairn('restore', `${long[0]}`, '--target', join(folder, 'back'))).exit, 0)
    assert.match((await cairn('restore', label, '--target', join(folder, 'first'))).stderr, `${long[0]}`)
    assert.is((await cairn('cat', `${label}~aaaaaaaa/letter`)).exit, 4)

    assert.is((await cairn('rm', `${long[0]}`)).exit, 0)
    assert.equal(await titlesOf(scope, 'b'), [oldest, long[1], label, newest])
    await save(scope, 'b', { letter: 'newer still' }, '--keep-last', '2')
    assert.is((await titlesOf(scope, 'b'))[0], newest)
  }))

test('rm says how many other pins still keep the content', () =>
  inScope(async ({ cairn, folder }) => {
    await writeFile(join(folder, 'note'), 'text')
    const cid = (await cairn('put', join(folder, 'note'), '--only-cid')).stdout.trim()
    await cairn('pin', 'add', cid, '--title', 'copy')
    assert.match((await cairn('rm', 'copy')).stderr, 'still kept by 1 other pin;')
    assert.not.match((await cairn('rm', cid)).stderr, 'still kept')
  }))

test.run()
