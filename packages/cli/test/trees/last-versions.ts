/** What a backup cannot read keeps its last version, so retention never removes the only copy. */
// limit: 300 s
import fs from 'node:fs'
import {
  mkdir,
  readdir,
  readFile,
  readlink,
  realpath,
  rename,
  rm,
  stat,
  symlink,
  writeFile
} from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { join, resolve } from 'node:path'
import { cidOf } from '@cairn/blocks'
import { createClient } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonLines } from '../support/run.ts'
import { FILES, inProcess, inScope, type Scope } from '../support/scope.ts'
import { titleAt } from '../support/titles.ts'

const test = suite('last versions')

interface Faults {
  denied?: string[]
  /** Files that are rewritten after their first chunks were read. */
  busy?: string[]
  mounted?: string[]
  /** The text of the system's mount tables, by their paths. */
  tables?: Record<string, string>
}

/** Injects faults below the walk, because root can read everything and only root can mount. */
async function withFaults<T>(
  { denied = [], busy = [], mounted = [], tables = {} }: Faults,
  run: () => Promise<T>
) {
  const { openSync, readdirSync, statSync } = fs
  const { open, readFile } = fs.promises
  const denying =
    (call: typeof openSync | typeof readdirSync) =>
    (path: string, ...args: unknown[]) => {
      if (denied.includes(path)) throw Object.assign(new Error('denied'), { code: 'EACCES', syscall: 'open' })
      return Reflect.apply(call, fs, [path, ...args])
    }
  Object.assign(fs, {
    openSync: denying(openSync),
    readdirSync: denying(readdirSync),
    statSync(path: string, options: fs.StatSyncOptions) {
      const stats = statSync(path, options)
      const isMounted = mounted.some((mount) => `${resolve(path)}/`.startsWith(`${mount}/`))
      return stats && isMounted ? Object.assign(stats, { dev: -1n }) : stats
    }
  })
  fs.promises.open = async (path, ...args) => {
    const file = await open(path, ...args)
    if (!busy.includes(`${path}`)) return file
    const read = file.read.bind(file) as (...args: unknown[]) => unknown
    return Object.assign(file, {
      read(...args: unknown[]) {
        if ((args[3] as number) > 2_400_000) fs.writeFileSync(path, 'torn')
        return read(...args)
      }
    })
  }
  Object.assign(fs.promises, {
    readFile: async (path: string, options?: object) => tables[path] ?? (await readFile(path, options))
  })
  syncBuiltinESMExports()
  try {
    return await run()
  } finally {
    Object.assign(fs, { openSync, readdirSync, statSync })
    Object.assign(fs.promises, { open, readFile })
    syncBuiltinESMExports()
  }
}

async function backupIn({ cairn, folder }: Scope, name: string, { hasLargeFile = false } = {}) {
  const [tree, back] = [join(folder, 'tree'), join(folder, 'back')]
  if (!hasLargeFile) await rm(join(tree, 'sub/big'))
  let runs = 0
  return {
    tree,
    back,
    /** Each run adds a state, and retention removes all others. */
    async run(faults: Faults, ...flags: string[]) {
      await writeFile(join(tree, 'note'), `${++runs}`)
      return await withFaults(faults, () =>
        cairn('backup', tree, '--name', name, '--keep-last', '1', ...flags)
      )
    },
    async restore(...flags: string[]) {
      await rm(back, { recursive: true, force: true })
      const restored = await cairn('restore', name, '--target', back, '--check', ...flags)
      assert.is(restored.exit, 0, restored.stderr)
      return restored
    }
  }
}

for (const flag of ['--encrypt', '--no-encrypt']) {
  test(`busy and unreadable entries keep their last version until they are deleted, with ${flag}`, () =>
    inScope(async (scope) => {
      const { tree, back, run, restore } = await backupIn(scope, 'b', { hasLargeFile: true })
      const [small, big, closed] = ['a.txt', 'sub/big', 'closed'].map((path) => join(tree, path))
      await mkdir(join(tree, 'closed/deep'), { recursive: true, mode: 0o700 })
      await writeFile(join(tree, 'closed/deep/file'), 'deep', { mode: 0o600 })
      await symlink('deep/file', join(tree, 'closed/link'))
      assert.is((await run({}, flag, '--owners')).exit, 0)
      const faults = { denied: [`${small}`, `${closed}`], busy: [`${big}`] }
      // The first run fetches the last versions, and the second reuses them.
      for (let i = 0; i < 2; i++) {
        await writeFile(`${small}`, 'newer')
        await writeFile(`${big}`, Buffer.alloc(2_500_000, 'newer'))
        const { exit, stdout, stderr } = await run(faults)
        assert.is(exit, 10, stderr)
        assert.match(stdout, '0 new files, 1 changed, 7 unchanged, 0 removed')
        assert.match(stderr, 'the last stored version of 3 of them')
        assert.match(
          (await restore()).stderr,
          /incomplete: 3 entries could not be read \(a.txt, closed, sub.big\)/
        )
        for (const [path, content] of Object.entries(FILES))
          assert.ok(content.equals(await readFile(join(back, path))), path)
        assert.is(await readlink(join(back, 'closed/link')), 'deep/file')
        assert.is((await stat(join(back, 'closed'))).mode & 0o777, 0o700)
        assert.is((await stat(join(back, 'closed/deep/file'))).mode & 0o777, 0o600)
        assert.match(await readFile(join(back, '.cairn-metadata.json'), 'utf8'), '"closed/deep/file"')
      }
      assert.is(jsonLines((await scope.cairn('--json', 'backup', 'ls', 'b')).stdout).length, 1)
      for (const what of ['b/a.txt', 'b@latest/a.txt'])
        assert.match((await scope.cairn('get', what, '-o', '-')).stderr, 'is incomplete: 3 entries')
      assert.not.match((await run(faults, '--dry-run')).stdout, 'removed  closed')
      await rm(`${closed}`, { recursive: true })
      assert.is((await run({})).exit, 0)
      assert.not.match((await restore()).stderr, 'incomplete')
      assert.not((await readdir(back)).includes('closed'))
    }))
}

test('the files of a disk that is not mounted stay until --allow-shrink, or until they are back', () =>
  inScope(async (scope) => {
    const { tree, back, run, restore } = await backupIn(scope, 'b')
    const [disk, away] = [join(tree, 'media/disk'), join(scope.folder, 'away')]
    await mkdir(join(disk, '2024'), { recursive: true })
    await writeFile(join(disk, '2024/sea'), 'sea')
    const runWithoutDisk = async (...names: string[]) => {
      const { exit, stderr } = await run({})
      assert.is(exit, 10, stderr)
      assert.match(stderr, `${disk}: its disk is not mounted`)
      assert.match((await restore()).stderr, 'could not be read (media/disk)')
      assert.equal(await readdir(join(back, 'media/disk/2024')), names)
    }
    assert.is((await run({ mounted: [disk] }, '--encrypt')).exit, 0)
    await rename(join(tree, 'media'), away)
    await runWithoutDisk('sea')
    await mkdir(disk, { recursive: true })
    await runWithoutDisk('sea')
    await mkdir(join(disk, '2024'))
    await writeFile(join(disk, '2024/stray'), 'written to the mount point')
    await runWithoutDisk('sea', 'stray')
    await writeFile(join(disk, '2024/sea'), 'sea')
    assert.is((await run({})).exit, 0, 'the files have moved to the outer file system')
    await rm(join(disk, '2024/stray'))
    assert.is((await run({ mounted: [disk] })).exit, 0)
    await rm(disk, { recursive: true })
    await runWithoutDisk('sea')
    assert.is((await run({}, '--allow-shrink')).exit, 0)
    assert.is((await run({})).exit, 0)
    await restore()
    assert.equal(await readdir(join(back, 'media')), [])
  }))

test('an absent bind mount is noticed, and so is a disk of fstab that no run has seen mounted', () =>
  inScope(async (scope) => {
    const { tree, back, run, restore } = await backupIn(scope, 'b')
    const real = await realpath(tree)
    const names = ['bound here', 'disk', 'self']
    for (const name of names) {
      await mkdir(join(tree, name))
      await writeFile(join(tree, name, 'file'), name)
    }
    const mountinfo = [
      '1 0 8:1 / / rw - ext4 /dev/sda1 rw',
      `2 1 8:1 /srv ${real}/bound\\040here rw - ext4 /dev/sda1 rw`,
      `3 1 8:1 ${real}/self ${real}/self ro - ext4 /dev/sda1 rw`
    ]
    const tablesWith = (mounts: number) => ({
      '/proc/self/mountinfo': mountinfo.slice(0, mounts).join('\n'),
      '/etc/fstab': `# comment\nLABEL=disk ${real}/disk/ ext4 nofail 0 2\n`
    })
    assert.is((await run({ tables: tablesWith(3) })).exit, 0)
    for (const name of names) await rm(join(tree, name, 'file'))
    const tables = tablesWith(1)
    assert.is((await run({ tables })).exit, 10)
    assert.match((await restore()).stderr, 'could not be read (bound here, disk)')
    const restored = await Promise.all(names.map((name) => readdir(join(back, name))))
    assert.equal(restored, [['file'], ['file'], []])
    for (const flags of [['--allow-shrink'], []]) assert.is((await run({ tables }, ...flags)).exit, 0)
  }))

test('a mount point that shows another folder than its disk counts as absent', () =>
  inScope(async (scope) => {
    const { tree, back, run, restore } = await backupIn(scope, 'b')
    const [volume, away] = [join(tree, 'volume'), join(scope.folder, 'away')]
    await mkdir(join(volume, 'library'), { recursive: true })
    await writeFile(join(volume, 'library/sea'), 'sea')
    const faults = { mounted: [volume] }
    assert.is((await run(faults)).exit, 0)
    await rename(volume, away)
    await mkdir(join(volume, 'library'), { recursive: true }) // as a program does in an empty volume
    for (let night = 0; night < 2; night++) assert.is((await run(faults)).exit, 10)
    await restore()
    assert.equal(await readdir(join(back, 'volume/library')), ['sea'])
    await rm(volume, { recursive: true })
    await rename(away, volume)
    await rm(join(volume, 'library/sea'))
    assert.is((await run(faults)).exit, 0, 'a deletion on the disk itself is one')
  }))

test('--delete spares what the state could not read, and the disks that it has not seen', () =>
  inScope(async (scope) => {
    const { tree, run } = await backupIn(scope, 'b')
    const names = ['closed', 'mounted since', 'unmounted since', 'same disk']
    const [closed = '', added = '', removed = '', same = ''] = names.map((name) => join(tree, name))
    for (const name of names) await mkdir(join(tree, name))
    assert.is((await run({ denied: [closed], mounted: [removed, same] })).exit, 10)
    for (const name of names) await writeFile(join(tree, name, 'file'), 'in no state')
    const restore = (what: string, target: string) =>
      withFaults({ mounted: [added, same] }, () => scope.cairn('restore', what, '-o', target, '--delete'))
    const { stdout, stderr } = await restore('b', tree)
    assert.equal(stdout.match(/^removed.*/gm), ['removed  same disk/file'], stderr)
  }))

test('a last version is found after another path has changed the root of the tree', () =>
  inScope(async ({ cairn, folder }) => {
    const [tree, other] = [join(folder, 'tree'), join(folder, 'other')]
    await writeFile(other, 'other')
    await cairn('backup', tree, '--name', 'b')
    const denied = [join(tree, 'sub')]
    assert.is((await withFaults({ denied }, () => cairn('backup', tree, other, '--name', 'b'))).exit, 10)
    assert.is((await cairn('cat', 'b/tree/sub/new\nline')).stdout, 'c')
  }))

test('a last version comes from before the incomplete states of an earlier release, without keys', () =>
  inScope(async (scope) => {
    const { tree, back, run, restore } = await backupIn(scope, 'b')
    const client = createClient({ url: scope.url, token: scope.node.token })
    const putState = (paths: string[], ageMs: number) =>
      client.putDir(
        paths.map((path) => ({ path, content: 'old' })),
        { name: titleAt('b', Date.now() - ageMs) }
      )
    await putState(
      ['sub/file', 'sub/.cairn/identity.key', 'sub/.cairn/token', 'sub/.cairn/node.json'],
      120_000
    )
    const { cid } = await putState(['note'], 60_000)
    await client.refs.set('b', cid, { metadata: { 'backup.incomplete': `${cid}`.slice(-7) } })
    assert.is((await run({ denied: [join(tree, 'sub')] }, '--hidden')).exit, 10)
    await restore()
    assert.equal(await readdir(join(back, 'sub')), ['file'])
  }))

test('no state is removed while a last version cannot be fetched', () =>
  inScope(async (scope) => {
    const { tree, back, run, restore } = await backupIn(scope, 'b')
    const { cairn, node } = scope
    const states = async () => jsonLines((await cairn('--json', 'backup', 'ls', 'b')).stdout).length
    await run({})
    const faults = { denied: [join(tree, 'a.txt')] }
    const [{ get, getStored }, leaf] = [node, cidOf(FILES['a.txt'] as Buffer)]
    const failing =
      <T>(read: (cid: typeof leaf, options?: object) => Promise<T>) =>
      (cid: typeof leaf, options?: object) =>
        leaf.equals(cid)
          ? Promise.reject(new CairnError('BLOCK_CORRUPT', 'it is damaged'))
          : read(cid, options)
    Object.assign(node, { get: failing(get), getStored: failing(getStored) })
    for (const expected of [2, 3]) {
      const { exit, stderr } = await run(faults, '--no-cache')
      assert.is(exit, 10, stderr)
      assert.match(stderr, 'No old states are removed')
      assert.is(await states(), expected)
    }
    const [, previous] = jsonLines((await cairn('--json', 'backup', 'ls', 'b')).stdout)
    const { stderr } = await cairn('restore', `${previous?.name}`, '-o', back)
    assert.match(stderr, 'is incomplete: 1 entry could not be read (a.txt)')
    Object.assign(node, { get, getStored })
    await run(faults)
    assert.is(await states(), 1)
    await restore()
    assert.is(await readFile(join(back, 'a.txt'), 'utf8'), 'a')
    Object.assign(node, { get: failing(get), getStored: failing(getStored) })
    assert.not.match((await run(faults)).stderr, 'could not fetch', 'a retained version is not fetched again')
  }))

test('empty input is refused unless --allow-shrink is given', () =>
  inScope(async ({ cairn, folder, node, url }) => {
    const args = ['backup', '-', '--name', 'db', '--home', join(folder, 'home'), '--node', url]
    assert.is((await inProcess(args, node.token, 'dump')).exit, 0)
    const { exit, stderr } = await inProcess(args, node.token, '')
    assert.is(exit, 4)
    assert.match(stderr, 'backup NOT saved: the input is empty')
    assert.is((await cairn('cat', 'db')).stdout, 'dump')
    assert.not.match((await cairn('backup', 'ls', 'db')).stderr, 'keys')
    assert.is((await inProcess([...args, '--allow-shrink'], node.token, '')).exit, 0)
  }))

test.run()
