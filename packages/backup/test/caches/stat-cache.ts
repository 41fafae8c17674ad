import { createHash } from 'node:crypto'
import { mkdir, readdir, readFile, stat, utimes, writeFile } from 'node:fs/promises'
import { extname, join } from 'node:path'
import { cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { settlingTimeMs } from '../../src/caches/settling-time.ts'
import { knownIn, openStatCache, type StatCache } from '../../src/caches/stat-cache.ts'
import { inTempFolder } from '../support/folder.ts'

const caches = suite('stat cache')
const open = (home: string, hash = 'sha2-256', name = 'docs') =>
  openStatCache(home, { path: home, name, settings: { hash } })
const SETTLING_MS = await settlingTimeMs()
const digests = { md5: '0'.repeat(32) }
const root = (text: string) => ({ cid: cidOf(Buffer.from(text)), size: text.length, dagSize: text.length })

const long = () => Date.now() + SETTLING_MS + 1_000
const statsOf = (path: string) => stat(path, { bigint: true })

caches('a file is cached by size, times and inode, while the name retains it', () =>
  inTempFolder(async (home) => {
    const path = join(home, 'a')
    await writeFile(path, 'one')
    const first = await open(home)
    const was = await statsOf(path)
    assert.is(first.known(['a'], was), undefined)
    first.onRead(['a'], was, long())
    first.onFile(['a'], root('one'), digests)
    await first.save()
    const next = await open(home)
    assert.equal(next.known(['a'], was)?.digests, digests)
    assert.is(`${next.known(['a'], was)?.cid}`, `${root('one').cid}`)
    assert.is(next.known(['b'], was), undefined)
    const retains = (yes: boolean) => knownIn(next, { has: () => yes })(['a'], was)
    assert.is(retains(false), undefined)
    assert.ok(retains(true))
    assert.equal(next.unchanged, { files: 1, bytes: 3 })
    await utimes(path, 1, 1)
    assert.is(next.known(['a'], await statsOf(path)), undefined)
    assert.is((await open(home, 'blake3')).known(['a'], was), undefined)
    assert.is((await open(home, 'sha2-256', 'other')).known(['a'], was), undefined)
  })
)

caches('a snapshot has another device and path, and only --ignore-inode accepts other inodes', () =>
  inTempFolder(async (home) => {
    const was = await statsOf(home)
    const openAt = (path: string, ignoreInode = false) =>
      openStatCache(home, { path, name: 'docs', settings: {}, ignoreInode })
    const fill = async (cache: StatCache) => {
      cache.onRead(['a'], was, long())
      cache.onFile(['a'], root('one'), digests)
      await cache.save()
    }
    const remounted = { ...was, ino: was.ino + 1n, ctimeNs: 1n }
    await fill(await openAt('monday'))
    assert.ok((await openAt('tuesday')).known(['a'], { ...was, dev: was.dev + 1n }))
    assert.not((await openAt('monday')).known(['a'], remounted))
    await fill(await openAt('monday', true))
    assert.ok((await openAt('monday', true)).known(['a'], remounted))
    assert.not((await openAt('monday', true)).known(['a'], { ...remounted, mtimeNs: 1n }))
    assert.not((await openAt('tuesday', true)).known(['a'], remounted))
  })
)

caches('a file that may still have had dirty pages when it was read is not cached', () =>
  inTempFolder(async (home) => {
    const path = join(home, 'a')
    await writeFile(path, 'one')
    const was = await statsOf(path)
    const cache = await open(home)
    cache.onRead(['a'], was, Number(was.ctimeMs) + 35_000)
    cache.onFile(['a'], root('one'), digests)
    await cache.save()
    assert.is((await open(home)).known(['a'], was), undefined)
  })
)

caches('a damaged cache is ignored, and deleted files are dropped', () =>
  inTempFolder(async (home) => {
    const path = join(home, 'a')
    await writeFile(path, 'one')
    const was = await statsOf(path)
    const cache = await open(home)
    for (const name of ['a', 'b']) {
      cache.onRead([name], was, long())
      cache.onFile([name], root('one'), digests)
    }
    await cache.save()
    const [name = ''] = await readdir(join(home, 'cache'))
    const file = join(home, 'cache', name)
    const text = await readFile(file, 'utf8')
    await writeFile(file, text.replace('"size":3', '"size":4'))
    assert.is((await open(home)).known(['a'], was), undefined)
    await writeFile(file, text)
    const again = await open(home)
    assert.ok(again.known(['b'], was))
    again.onFile(['a'], root('one'), digests)
    await again.save()
    const last = await open(home)
    assert.ok(last.known(['a'], was))
    assert.is(last.known(['b'], was), undefined)
    await last.save()
    assert.equal(await readdir(join(home, 'cache')), [])
  })
)

caches('the file has one line for each path after additions, changes and deletions', () =>
  inTempFolder(async (home) => {
    const was = await statsOf(home)
    const stats = `${was.size} ${was.mtimeNs} ${was.ctimeNs} ${was.ino} ${was.dev}`
    const all = [
      'a,"stats":',
      'b,',
      'new\nline',
      'ä\\',
      '\udc80',
      '50',
      // The file is read and written in several pieces.
      ...Array.from({ length: 2_100 }, (_, i) => `${i}`.padEnd(1_000, 'é'))
    ]
    let cached = new Set<string>()
    for (const paths of [all.filter((_, i) => i % 1_500 !== 9), all, all.filter((_, i) => i % 7 !== 0)]) {
      const cache = await open(home)
      const lines = paths.map((path) => {
        assert.is(cache.known([path], was) !== undefined, cached.has(path), path)
        const file = root(path === '50' ? `${paths.length}` : path)
        if (path === '50' || !cached.has(path)) cache.onRead([path], was, long())
        cache.onFile([path], file, digests)
        return JSON.stringify({ path, stats, ...file, cid: `${file.cid}`, digests })
      })
      await cache.save()
      cache.close()
      cached = new Set(paths)
      const text = [`${JSON.stringify([2, 'docs'])}{"hash":"sha2-256"}`, ...lines].join('\n')
      const [name = '', ...others] = await readdir(join(home, 'cache'))
      assert.equal(others, [])
      const sum = createHash('sha256').update(text).digest('hex')
      assert.ok((await readFile(join(home, 'cache', name), 'utf8')) === `${sum}\n${text}`)
    }
  })
)

caches('the cache of version 0.5.0 is not trusted, and is deleted', () =>
  inTempFolder(async (home) => {
    const sha256 = (text: string) => createHash('sha256').update(text).digest('hex')
    const was = await statsOf(home)
    const stats = `${was.size} ${was.mtimeNs} ${was.ctimeNs} ${was.ino} ${was.dev}`
    const key = JSON.stringify([1, home, 'sha2-256', 'all'])
    const text = `${key}\n${JSON.stringify({ path: 'a', stats, ...root('old'), cid: `${root('old').cid}` })}`
    await mkdir(join(home, 'cache'))
    await writeFile(join(home, 'cache', `${sha256(key).slice(0, 32)}.stats`), `${sha256(text)}\n${text}`)
    const cache = await open(home)
    assert.is(cache.known(['a'], was), undefined)
    cache.onRead(['a'], was, long())
    cache.onFile(['a'], root('new'), digests)
    await cache.save()
    assert.equal((await readdir(join(home, 'cache'))).map(extname), ['.files'])
  })
)

caches.run()
