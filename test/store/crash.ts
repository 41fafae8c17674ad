// limit: 600 s
// beside others
/**
 * Crash consistency of the store. Its process is paused at each write, sync, rename and unlink, and again
 * during recovery. The disk then holds what a kill would leave, and a copy of it must contain all
 * acknowledged data and nothing deleted. Starting a process per crash point would take seven times as long,
 * so the process is really killed at only one point per system call.
 *
 * One in `ONE_IN` crash points is checked. `CAIRN_SEED` selects another sample. A release and
 * `CAIRN_PLACES=all` check all of them, which takes five minutes.
 */
// campaign
import { execFileSync, spawn } from 'node:child_process'
import { createReadStream } from 'node:fs'
import { cp, mkdtemp, open, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { readCar } from '@cairn/blocks'
import { seeded } from '@cairn/core'
import { openStore } from '@cairn/store'
import { sampleBlock, sampleClaim } from '@cairn/store/contract'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { sampleOf } from '../support/campaign.ts'
import { hasStrace } from '../support/strace.ts'
import { check, checkSums, expectations } from './crash-model.ts'

const CHILD = fileURLToPath(new URL('crash-workload.ts', import.meta.url))
const CAPACITY_BYTES = 32 * 1024 * 1024
/** Only this many calls at the start of a recovery are interrupted. */
const AGAIN_CALLS = sampleOf(10, 20)
/** The calls that are checked from the change of the store's format on. */
const COMPRESSED_CALLS = 10
const ONE_IN = process.env.CAIRN_PLACES === 'all' ? 1 : sampleOf(20, 1)
const SEED = Number(process.env.CAIRN_SEED ?? 1)

const crash = suite('a store that is killed')

/** System calls that modify the disk. LevelDB uses `write`. */
const CALLS = ['pwrite64', 'fdatasync', 'fsync', 'rename', 'unlink', 'write']
/** Groups of several buffers use pwritev only when they go through the page cache. */
const CACHE_CALLS = ['pwritev']
const AGAIN = ['pwrite64', 'pwritev', 'ftruncate', 'unlink', 'fdatasync', 'fsync', 'rename']
const ELSEWHERE = ''
/** The calls at which the process is really killed. */
const KILLS = ['pwritev:5', 'pwrite64:17', 'fdatasync:12', 'fsync:5', 'rename:4', 'unlink:5', 'write:130']

interface Work {
  directory: string
  seed: number
  /** Use the page cache even if O_DIRECT is available. */
  plain?: boolean
  compress?: boolean
}

interface Run {
  output: string
  killed: boolean
}

/** Starts the workload under strace. Uses one pool thread, because strace counts calls per thread. */
function traced(
  { directory, seed, plain, compress }: Work,
  trace: readonly string[],
  stdio: (number | 'pipe')[]
) {
  const command = [process.execPath, ...process.execArgv, CHILD, directory, String(seed)]
  return spawn('strace', ['-f', '-q', ...trace, ...command], {
    env: {
      ...process.env,
      UV_THREADPOOL_SIZE: '1',
      ...(plain ? { CAIRN_TEST_PLAIN: '1' } : {}),
      ...(compress ? { CAIRN_TEST_COMPRESS: '1' } : {})
    },
    stdio: ['ignore', stdio[0], 'inherit', ...stdio.slice(1)]
  })
}

/** Runs the workload with an injected kill or error. */
function run(work: Work, inject: string): Promise<Run> {
  const trace = ['-o', '/dev/null', '-e', `trace=${inject.split(':')[0]}`, '-e', `inject=${inject}`]
  const child = traced(work, trace, ['pipe'])
  let output = ''
  child.stdout?.setEncoding('utf8').on('data', (text) => {
    output += text
  })
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (code) => resolve({ output, killed: code !== 0 }))
  })
}

/**
 * Pauses the workload at each of `calls`. While all its threads are stopped, `check` receives its output so
 * far and decides whether it continues.
 */
async function stopping(
  work: Work,
  calls: readonly string[],
  check: (reached: readonly string[], output: string) => Promise<boolean>
): Promise<void> {
  const lines = join(work.directory, '..', 'said') // a file, because output waiting in a pipe would be missed
  const reported = await open(lines, 'w')
  const trace = ['-o', '|cat >&3', '-y', '-s', '0', '-e', `trace=${calls}`, '-e', 'signal=SIGSTOP']
  const child = traced(work, [...trace, '-e', `inject=${calls}:signal=STOP:when=1+`], [reported.fd, 'pipe'])
  const finished = new Promise((resolve) => child.once('close', resolve))
  const output = child.stdio[3] as Readable
  const last = new Map<string, string>()
  const stopped = new Set<string>()
  let pid: number | undefined
  let reached: string[] = []
  let over = false
  try {
    for await (const line of createInterface({ input: output })) {
      const [, thread = '', what = ''] = /^(\d+) +(.*)/.exec(line) ?? []
      const [, call] = /^(\w+)\(/.exec(what) ?? []
      // Printing a line or waking a thread does not modify the store.
      const isElsewhere = call === 'write' && !what.includes(work.directory)
      if (call !== undefined) last.set(thread, isElsewhere ? ELSEWHERE : call)
      if (what.startsWith('--- SIGSTOP')) reached.push(last.get(thread) ?? '')
      if (what.startsWith('--- stopped by')) stopped.add(thread)
      if (reached.length === 0 || over) continue
      pid ??= await processOf(thread)
      const threads = await readdir(`/proc/${pid}/task`)
      if (!threads.every((one) => stopped.has(one))) continue
      over = !(await check(reached, await readFile(lines, 'utf8')))
      stopped.clear()
      reached = []
      process.kill(pid, over ? 'SIGKILL' : 'SIGCONT')
    }
  } catch (cause) {
    if (pid !== undefined) process.kill(pid, 'SIGKILL')
    output.resume()
    throw cause
  } finally {
    await finished
    await reported.close()
  }
}

async function processOf(thread: string): Promise<number> {
  return Number(/^Tgid:\s+(\d+)/m.exec(await readFile(`/proc/${thread}/status`, 'utf8'))?.[1])
}

/** Checks the store both as it is and after a rebuild from its segments. */
async function recovered(directory: string, output: string): Promise<void> {
  const blocks = expectations(output)
  for (const rebuild of [false, true]) {
    const store = await openStore({ directory, capacity: CAPACITY_BYTES, rebuild })
    try {
      const present = await check(store, blocks)
      assert.is(store.usage().blocks, present.length)
      await checkSums(store, present)
      if (store.usage().savedBytes)
        assert.is(store.identity.oldest, 2, 'release 0.2.0 must refuse this store')
      assert.ok(store.usage().diskBytes <= CAPACITY_BYTES)
      const { key, bytes } = sampleBlock(7, 77)
      await store.put([{ key, bytes, claims: [sampleClaim('01')] }])
      assert.equal(await store.get(key), bytes)
      await store.delete([key])
    } finally {
      await store.close()
    }
  }
  await readsAsCar(directory)
}

/** Asserts that every segment is a complete CAR file whose sections match their CIDs. */
async function readsAsCar(directory: string): Promise<void> {
  for (const name of (await readdir(directory)).filter((name) => name.endsWith('.car'))) {
    const car = await readCar(createReadStream(join(directory, name)))
    for await (const { cid } of car.blocks) assert.is(cid.version, 1)
  }
}

/** Calls `body` with a temporary directory. */
async function within(body: (path: string) => Promise<void>): Promise<void> {
  const path = await mkdtemp(join(tmpdir(), 'cairn-crash-'))
  try {
    await body(path)
  } finally {
    await rm(path, { recursive: true })
  }
}

/** Recovers copies of the store taken at a sample of `calls`. Returns how often each call was reached. */
async function atCalls(work: Work, calls: readonly string[]): Promise<Record<string, number>> {
  const counts: Record<string, number> = {}
  const random = seeded(SEED)
  await stopping(work, calls, async (reached, output) => {
    const calls = reached.filter((call) => call !== ELSEWHERE)
    for (const call of calls) counts[call] = (counts[call] ?? 0) + 1
    if (calls.length === 0 || random() >= 1 / ONE_IN) return true
    await copyRecovers(work, output, `CAIRN_SEED=${SEED}: stopped at ${calls} of ${JSON.stringify(counts)}`)
    return true
  })
  return counts
}

async function copyRecovers({ directory }: Work, output: string, where: string): Promise<void> {
  await within(async (path) => {
    const copy = join(path, 'store')
    await cp(directory, copy, { recursive: true })
    await recovered(copy, output)
  }).catch((cause) => {
    throw new Error(`${where}: ${cause}`, { cause })
  })
}

/** Kills the workload at the Nth `call`, then recovers copies taken while the store reopens. */
async function killedTwice(path: string, call: string, nth: number): Promise<void> {
  const first: Work = { directory: join(path, 'store'), seed: 3, plain: call === 'pwritev' }
  const { output, killed } = await run(first, `${call}:signal=KILL:when=${nth}`)
  assert.ok(killed)
  let left = AGAIN_CALLS
  await stopping({ ...first, seed: 4 }, AGAIN, async (reached, more) => {
    await copyRecovers(first, output + more, `killed at ${call} ${nth}, stopped at ${reached}`)
    return --left > 0
  })
  assert.is(left, 0)
}

if (hasStrace()) {
  // Fills the loader's cache, whose writes would otherwise count as calls of the store.
  execFileSync(process.execPath, [...process.execArgv, CHILD, '', '-'], { input: '' })

  for (const calls of [CACHE_CALLS, CALLS]) {
    crash(`at each ${calls.join(', ')} keeps what it acknowledged`, () =>
      within(async (path) => {
        const work = { directory: join(path, 'store'), seed: 1, plain: calls === CACHE_CALLS }
        const counts = await atCalls(work, calls)
        for (const call of calls)
          assert.ok((counts[call] ?? 0) > 5, `${call} was reached ${counts[call]} times`)
        console.log(JSON.stringify(counts))
      })
    )
  }

  crash('around its first compressed blocks keeps what it acknowledged, and bars older releases first', () =>
    within(async (path) => {
      const work = { directory: join(path, 'store'), seed: 1, compress: true }
      const oldest = async () => JSON.parse(await readFile(join(work.directory, 'store.json'), 'utf8')).oldest
      let left = COMPRESSED_CALLS
      await stopping(
        work,
        ['pwrite64', 'pwritev', 'fdatasync', 'fsync', 'rename'],
        async (reached, output) => {
          if (!output.includes('put? ')) return true
          await copyRecovers(work, output, `compressing, stopped at ${reached}`)
          return (await oldest()) === 1 || --left > 0
        }
      )
      assert.is(left, 0)
      const store = await openStore({ directory: work.directory, capacity: CAPACITY_BYTES })
      const saved = store.usage().savedBytes ?? 0
      await store.close()
      assert.ok(saved > 0)
    })
  )

  for (const kill of sampleOf(KILLS.slice(0, 3), KILLS)) {
    crash(`with SIGKILL at ${kill} keeps what it acknowledged`, () =>
      within(async (path) => {
        const [call = '', nth] = kill.split(':')
        const work = { directory: join(path, 'store'), seed: 1, plain: call === 'pwritev' }
        const { output, killed } = await run(work, `${call}:signal=KILL:when=${nth}`)
        assert.ok(killed)
        await recovered(work.directory, output)
      })
    )
  }

  for (const [call, nth] of [
    ['fdatasync', 16],
    ['pwritev', 6]
  ] as const) {
    crash(`at ${call} ${nth}, and again while it recovers, keeps what it acknowledged`, () =>
      within((path) => killedTwice(path, call, nth))
    )
  }

  crash('acknowledges nothing after a failed sync, and keeps serving reads', () =>
    within(async (path) => {
      const directory = join(path, 'store')
      const { output } = await run({ directory, seed: 1 }, 'fdatasync:error=EIO:when=20+')
      const lines = output.trim().split('\n')
      const refused = lines.findIndex((line) => line.startsWith('refused'))
      assert.ok(refused > 0, 'something was refused')
      assert.not(
        lines.slice(refused).some((line) => /^(put|claim|delete) /.test(line)),
        'nothing after it was not'
      )
      assert.is(lines.filter((line) => line === 'read').length, 3)
      assert.is(lines.at(-2), 'refused READ_ONLY')
      assert.is(lines.at(-1), 'closed')
      await recovered(directory, output)
    })
  )
} else {
  console.log('SKIPPED: kills at system calls need strace that may trace')
}

crash.run()
