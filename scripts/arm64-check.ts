/**
 * Release check of the installed package on Linux ARM64, emulated by QEMU. It needs Debian's
 * qemu-user-static, libstdc++6-arm64-cross and libatomic1-arm64-cross. Emulation shows neither the speed nor
 * the memory ordering of a real CPU.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ROOT } from '../test/structure/tree.ts'
import { finished, installWithNpm } from '../test/support/installed.ts'
import { clientOf, healed, kill, stop, type World, withNodes } from '../test/support/nodes.ts'
import { contentOf, FIXTURES, unpackRelease } from '../test/support/released.ts'
import { nodeBinary } from './pack/node-binary.ts'
import { pinnedVersion } from './runtimes.mjs'

const QEMU = '/usr/bin/qemu-aarch64-static'
const LIBRARIES = '/usr/aarch64-linux-gnu'
/** The CPU of a Raspberry Pi 4. QEMU's default has pointer authentication, which is slow to emulate. */
const EMULATOR = ['-cpu', 'cortex-a72', '-L', LIBRARIES]
/** It only ends a hang. */
const WAIT_MS = 600_000
/** Several blocks, which are large enough for the hashing threads and for direct I/O. */
const FILE_BYTES = 3_000_000
const CLUSTER_FIXTURE = /^[\da-f]+\.tar\.gz$/
/** A bucket that was killed with an open log, and the titles of backup states, which might also be names. */
const NEEDS_QUORUM = /^logged$|@\d{4}-/

/** Cairn does without these two addons if they fail to load, so a running node proves only LevelDB's. */
const USE_ADDONS = `
  const xattr = require('@napi-rs/xattr')
  const digest = require('@napi-rs/blake-hash').blake3('').toString('hex')
  console.log(process.arch, digest.slice(0, 16), Array.isArray(xattr.listAttributesSync('.')))`

async function outputOf(program: string, args: string[], cwd: string): Promise<string> {
  const { code, stdout, stderr } = await finished(program, args, { cwd })
  assert.equal(code, 0, stderr)
  return stdout.trim()
}

async function joinsAndRepairs(world: World, program: string[]): Promise<void> {
  const others = await world.network(2)
  const files = [randomBytes(FILE_BYTES), Buffer.alloc(FILE_BYTES, 'compressible')]
  const stored = await Promise.all(files.map((bytes) => clientOf(others).put(bytes)))
  const arm = await world.start('arm', { program, readyMs: WAIT_MS, join: await clientOf(others).invite() })
  await healed(others, WAIT_MS)
  await clientOf([arm]).put('from ARM64', { ref: 'note' })
  assert.equal(await (await clientOf(others).get('note')).text(), 'from ARM64')
  await kill(others)
  for (const [i, { cid }] of stored.entries())
    assert.ok(files[i]?.equals(await (await clientOf([arm]).get(cid)).bytes()), `${cid} differs`)
  await stop([arm])
}

/** One node of the cluster runs alone, so that no repair can hide what it fails to read. */
async function opensRelease(world: World, program: string[], commit: string): Promise<void> {
  const { home, contents } = await unpackRelease(world, commit)
  const flags = ['--listen', '127.0.0.1:0']
  const node = await world.start(join('home', 'cluster', 'n1'), { program, readyMs: WAIT_MS, flags })
  const key = join(home, 'keys', 'secret')
  const secrets = existsSync(key) ? [Buffer.from((await readFile(key, 'utf8')).trim(), 'hex')] : []
  const readable = [...contents].filter(([where]) => !NEEDS_QUORUM.test(where))
  assert.ok(readable.length > 0, 'the manifest is empty')
  for (const [where, content] of readable)
    assert.deepEqual(await contentOf(clientOf([node], { secrets }), where), content, where)
  await stop([node])
}

assert.ok(
  existsSync(QEMU) &&
    ['libstdc++.so.6', 'libatomic.so.1'].every((name) => existsSync(join(LIBRARIES, 'lib', name))),
  'cannot emulate ARM64: run apt-get install qemu-user-static libstdc++6-arm64-cross libatomic1-arm64-cross'
)
const folder = await mkdtemp(join(tmpdir(), 'cairn-arm64-'))
try {
  const pack = [...process.execArgv, join(ROOT, 'scripts', 'pack.ts'), '--out', folder]
  const command = await installWithNpm(folder, await outputOf(process.execPath, pack, ROOT), '--cpu=arm64')
  const node = [...EMULATOR, nodeBinary(pinnedVersion('linux-arm64'), 'linux-arm64', join(folder, 'node'))]
  assert.equal(await outputOf(QEMU, [...node, '-e', USE_ADDONS], folder), 'arm64 af1349b9f5f9a1a6 true')
  console.log('ok  the optional addons work')

  const program = ['env', `CAIRN_CACHE=${join(folder, 'cache')}`, QEMU, ...node, command]
  for (const name of (await readdir(FIXTURES)).filter((name) => CLUSTER_FIXTURE.test(name))) {
    const commit = name.replace('.tar.gz', '')
    await withNodes((world) => opensRelease(world, program, commit))()
    console.log(`ok  a data directory of ${commit} opens`)
  }
  await withNodes((world) => joinsAndRepairs(world, program))()
  console.log('ok  a node joins two others and restores the third copies')
} finally {
  await rm(folder, { recursive: true, force: true })
}
