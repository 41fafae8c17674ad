// limit: 240 s
/** Integrity commands against one real node, cross-checked with coreutils. */
import { execFile } from 'node:child_process'
import { appendFile, readFile, symlink, unlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { digestsOf, parseCid } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonLines } from '../support/run.ts'
import { FILES, inProcess, inScope } from '../support/scope.ts'

const checks = suite('checks')
const run = promisify(execFile)

checks('sums prints checksums that sha256sum, md5sum and cksum accept for the restored files', async () => {
  await inScope(async ({ folder, cairn, put }) => {
    const cid = await put(join(folder, 'tree'))
    const got = await cairn('get', cid, '-o', join(folder, 'got'), '--check', '--json')
    assert.is(got.exit, 0, got.stderr)
    assert.equal([jsonLines(got.stdout)[0]?.checked, jsonLines(got.stdout)[0]?.unchecked], [5, 0])
    const by: [string, string[], number][] = [
      ['sha256sum', [], 5],
      ['md5sum', ['--algorithm', 'md5'], 5],
      ['sha512sum', ['-a', 'sha512', '--tag'], 5],
      ['cksum', ['-a', 'all', '--tag'], 20]
    ]
    for (const [tool, args, lines] of by) {
      const { exit, stdout } = await cairn('sums', cid, ...args)
      assert.is(exit, 0)
      await writeFile(join(folder, 'SUMS'), stdout)
      const checked = await run(tool, ['-c', '--strict', join(folder, 'SUMS')], { cwd: join(folder, 'got') })
      assert.is(checked.stdout.match(/: OK$/gm)?.length, lines, tool)
    }
    const sub = await cairn('sums', `${cid}/sub/big`)
    assert.is(sub.stdout, `${(await digestsOf([FILES['sub/big'] as Buffer])).sha256}  big\n`)
  })
})

checks('without stored digests, sums uses those in CIDs and computes others on request', async () => {
  await inScope(async ({ folder, cairn, put }) => {
    const cid = await put(join(folder, 'tree'), '--digests', 'none')
    const some = await cairn('sums', cid)
    assert.equal([some.exit, some.stdout.split('\n').length], [4, 5]) // all except the three-block file
    assert.match(some.stderr, /1 digest is not stored/)
    const all = await cairn('sums', cid, '-a', 'md5', '--compute')
    assert.is(all.exit, 0)
    await writeFile(join(folder, 'SUMS'), all.stdout)
    await run('md5sum', ['-c', '--strict', join(folder, 'SUMS')], { cwd: join(folder, 'tree') })
    const got = await cairn('get', cid, '-o', join(folder, 'got'), '--check')
    assert.is(got.exit, 0)
    assert.match(got.stderr, /5 files of 5 had no stored digests/)
    assert.match((await cairn('stat', `${cid}/sub/big`)).stderr, /No digests were found/)
  })
})

checks('put --expect accepts sha256sum output, and lists every mismatch with exit code 7', async () => {
  await inScope(async ({ folder, cairn, put }) => {
    const tree = join(folder, 'tree')
    const names = Object.keys(FILES)
    const { stdout: sums } = await run('sha256sum', ['--', ...names], { cwd: tree })
    await writeFile(join(tree, 'SHA256SUMS'), sums) // inside the directory, as is usual in archives
    const cid = await put(tree, '--expect', `@${join(tree, 'SHA256SUMS')}`)
    const md5 = (await digestsOf([FILES['a.txt'] as Buffer])).md5 as string
    await put(join(tree, 'a.txt'), '--expect', `md5:${md5}`, '--name', 'another')
    await put(join(tree, 'a.txt'), '--expect', `@${join(tree, 'SHA256SUMS')}`, '--name', 'another')
    await appendFile(join(tree, 'a.txt'), '!')
    await unlink(join(tree, 'empty'))
    await writeFile(join(tree, 'sub/more'), 'more')
    const before = (await cairn('pin', 'ls', '--json')).stdout
    const refused = await cairn('put', tree, '--expect', `@${join(tree, 'SHA256SUMS')}`)
    assert.equal([refused.exit, refused.stdout], [7, ''])
    assert.match(refused.stderr, /3 files do not match the expected digests.*DIGEST_MISMATCH/)
    for (const line of [
      /a\.txt: sha256 is \w+, expected ca978/,
      /empty: listed, but missing/,
      /sub\/more: not listed/
    ]) {
      assert.match(refused.stderr, line)
    }
    const one = await cairn('put', join(tree, 'a.txt'), '--expect', `md5:${md5}`, '--json')
    assert.equal(
      [one.exit, (jsonLines(one.stdout)[0] as { error: { code: string } }).error.code],
      [7, 'DIGEST_MISMATCH']
    )
    assert.is((await cairn('pin', 'ls', '--json')).stdout, before)
    assert.match(before, new RegExp(cid))
    assert.is((await cairn('put', tree, '--expect', 'crc:00')).exit, 2)
    assert.is((await cairn('put', tree, '--expect', '@nowhere')).exit, 4)
  })
})

checks('stat shows the four digests and the copies, and find searches by any digest', async () => {
  await inScope(async ({ folder, cairn, put }) => {
    const cid = await put(join(folder, 'tree'))
    const digests = await digestsOf([FILES['sub/big'] as Buffer])
    const { stdout } = await cairn('stat', `${cid}/sub/big`)
    for (const hex of Object.values(digests)) assert.match(stdout, hex)
    assert.match(stdout, /size +2\.5 MB \(2,500,000 bytes\)/)
    assert.match(stdout, /copies +1\/1 healthy/)
    const json = jsonLines((await cairn('stat', `${cid}/sub/big`, '--json')).stdout)[0]
    assert.equal([json?.digests, json?.size, json?.blocks], [digests, 2_500_000, 4])
    for (const [name, hex] of Object.entries(digests)) {
      const found = jsonLines((await cairn('find', `${name}:${hex}`, '--json')).stdout)
      assert.equal(
        found.map(({ path, pin }) => [path, pin]),
        [['sub/big', cid]]
      )
    }
    assert.is((await cairn('find', `md5:${'0'.repeat(32)}`)).exit, 4)
    assert.is((await cairn('find', 'md5:0')).exit, 2)
  })
})

checks('verify reports a match, or the differences with exit code 7', async () => {
  await inScope(async ({ folder, cairn, put }) => {
    const tree = join(folder, 'tree')
    await symlink('a.txt', join(tree, 'link'))
    const cid = await put(tree)
    await writeFile(join(tree, '.hidden'), 'not put either')
    assert.is((await cairn('verify', tree, cid)).exit, 0)
    assert.is((await cairn('verify', join(tree, 'sub/big'), `${cid}/sub/big`)).exit, 0)
    assert.equal((await cairn('verify', tree, cid, '--hidden')).stdout, '.hidden: only here\n')
    const big = FILES['sub/big'] as Buffer
    await writeFile(join(tree, 'sub/big'), Buffer.concat([big.subarray(0, -1), Buffer.from('!')]))
    await unlink(join(tree, 'empty'))
    await writeFile(join(tree, 'more'), '')
    await unlink(join(tree, 'link'))
    await symlink('sub', join(tree, 'link'))
    const { exit, stdout } = await cairn('verify', tree, cid)
    assert.is(exit, 7)
    assert.equal(stdout.trim().split('\n').sort(), [
      'empty: missing here',
      'link: differs',
      'more: only here',
      'sub/big: differs'
    ])
  })
})

checks('verify lists every entry that cannot be read, and compares the others', async () => {
  await inScope(async ({ folder, cairn, put, node }) => {
    const tree = join(folder, 'tree')
    const cid = await put(tree, '--preserve')
    const lost = await Promise.all(
      ['a.txt', 'sub'].map((path) => node.client.content.locate(`${cid}/${path}`))
    )
    const failing =
      <T>(read: (block: (typeof lost)[number], options?: object) => Promise<T>): typeof read =>
      (block, options) =>
        lost.some((one) => one.equals(block))
          ? Promise.reject(new CairnError('NO_PROVIDER', 'no node has it'))
          : read(block, options)
    Object.assign(node, { get: failing(node.get), getStored: failing(node.getStored) })
    await unlink(join(tree, 'empty'))
    const { exit, stdout, stderr } = await cairn('verify', tree, cid)
    assert.is.not(exit, 0)
    assert.is(stdout, 'empty: missing here\n')
    assert.match(stderr, /not compared: a.txt.*not compared: sub.*2 stored entries could not be read/s)
  })
})

checks('get --check reports files that changed on disk', async () => {
  await inScope(async ({ folder, cairn, put, node }) => {
    // Store the digests of other bytes, to simulate later corruption on disk.
    const cid = await put(join(folder, 'tree', 'a.txt'), '--digests', 'none')
    const text = `# cairn-digests 1\n# ${cid} 1\nMD5 (a.txt) = ${'0'.repeat(32)}\n`
    await writeFile(join(folder, 'record'), text)
    const other = await put(join(folder, 'record'), '--digests', 'none')
    await node.refs.set('checked', { root: parseCid(cid), metadata: { digests: other } })
    const { exit, stderr } = await cairn('get', cid, '-o', join(folder, 'got'), '--check')
    assert.is(exit, 7)
    assert.match(stderr, /do not match their stored digests.*DIGEST_MISMATCH\n.*got: md5/)
    assert.is((await cairn('get', cid, '-o', '-', '--check')).exit, 2)
  })
})

checks('receipts are kept in a file, checked without a node, and forged ones are found', async () => {
  await inScope(async ({ folder, cairn: withNode, put }) => {
    const file = join(folder, 'receipts')
    const cid = await put(join(folder, 'tree'), '--receipts', file)
    await put(join(folder, 'tree'), '--receipts', file) // appends to the file
    const offline = (...args: string[]) => inProcess([...args, '--home', join(folder, 'none')])
    const { exit, stdout } = await offline('receipts', 'check', file, '--json')
    assert.is(exit, 0)
    const { holders, bad } = jsonLines(stdout)[0] as {
      holders: { blocks: number; network: string }[]
      bad: []
    }
    // ten tree blocks and the digest record
    assert.equal([holders.length, holders[0]?.blocks, bad], [1, 11, []])
    const one = await offline('receipts', 'check', file, cid)
    assert.match(one.stdout, /^HOLDER .*\n\S+ +1 /)
    const unknown = 'bafkreicouv3sksjuzxb3rbb6rziy6duakk2aikegsmtqtz5rsuppjorxsa'
    assert.is((await offline('receipts', 'check', file, unknown)).exit, 4)
    const lines = (await readFile(file, 'utf8')).trim().split('\n')
    const { receipt, items } = JSON.parse(lines[0] as string)
    const flipped = Buffer.from(receipt, 'base64')
    flipped[40] = (flipped[40] as number) ^ 1
    const short = Buffer.from(items, 'base64').subarray(0, -66)
    short[0] = (short[0] as number) - 1
    const forged = [
      JSON.stringify({ v: 1, receipt: flipped.toString('base64'), items }),
      JSON.stringify({ v: 1, receipt, items: short.toString('base64') }),
      'nonsense'
    ]
    await writeFile(file, [...lines, ...forged].join('\n'))
    const found = await offline('receipts', 'check', file, '--json')
    assert.is(found.exit, 7)
    const report = jsonLines(found.stdout)[0] as { bad: { line: number }[] }
    assert.equal(
      report.bad.map(({ line }) => line),
      [1, 2, 3].map((i) => lines.length + i)
    )
    assert.is((await withNode('status', cid)).exit, 0)
  })
})

checks('MD5, SHA-1 and identity are refused as addresses by every command, with the reason', async () => {
  await inScope(async ({ folder, cairn }) => {
    const named: [string, RegExp][] = [
      ['bafk5kaiqtxkoiyjgrsadj5oikzhbkxdhuy', /md5: MD5 is not collision-resistant/],
      ['bafkrcfar62wy5rjkfgckxkx5pq5vczidpboca4q', /sha1: SHA-1 is not collision-resistant/],
      ['bafkqaaik', /identity: it embeds the bytes/]
    ]
    for (const [cid, reason] of named) {
      for (const args of [
        ['cat', cid],
        ['stat', cid],
        ['verify', folder, cid],
        ['rm', cid]
      ]) {
        const { exit, stderr } = await cairn(...args)
        assert.is(exit, 2, `${args}: ${stderr}`)
        assert.match(stderr, reason)
        assert.match(stderr, /try: add the data again with sha2-256, sha2-512 or blake3/)
      }
    }
  })
})

checks.run()
