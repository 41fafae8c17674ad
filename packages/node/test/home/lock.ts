// limit: 120 s
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { takeLock } from '../../src/home/lock.ts'
import { temporary } from '../support/home.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const LOCK = new URL('../../src/home/lock.ts', import.meta.url).href
/** Takes the lock of argv[1] once told to, says whether it could, and holds it until it is killed. */
const CONTENDER = `
  const { takeLock } = await import(${JSON.stringify(LOCK)})
  process.stdout.write('ready ')
  await new Promise((resolve) => process.stdin.once('data', resolve))
  process.stdout.write(await takeLock(process.argv[1]).then(() => 'taken.', (cause) => cause.code + '.'))
  setInterval(() => {}, 1000)
`

function contender(home: string) {
  const args = [...process.execArgv, '--input-type=module', '-e', CONTENDER, home]
  const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  let output = ''
  child.stdout.on('data', (data) => {
    output += data
  })
  const receive = async (end: string): Promise<string> => {
    while (!output.endsWith(end)) await once(child.stdout, 'data')
    return output
  }
  const kill = async (): Promise<void> => {
    const gone = once(child, 'exit')
    child.kill('SIGKILL')
    await gone
  }
  return {
    pid: child.pid as number,
    ready: () => receive(' '),
    go: () => child.stdin.write('go'),
    result: () => receive('.'),
    kill
  }
}

const lock = suite('takeLock')

lock(
  'a second lock in the same process is refused, naming the holder',
  scoped(async (use) => {
    const home = use(await temporary())
    const held = await takeLock(home.path)
    try {
      await takeLock(home.path)
      assert.unreachable()
    } catch (cause) {
      assert.is((cause as { code?: string }).code, 'LOCKED')
      assert.match((cause as Error).message, String(process.pid))
    }
    await held.release()
  })
)

lock(
  'a released lock can be taken again, and leaves the lock file and one label',
  scoped(async (use) => {
    const home = use(await temporary())
    for (let i = 0; i < 5; i++) await (await takeLock(home.path)).release()
    assert.equal((await readdir(home.path)).sort(), ['.lock', 'lock-1'])
  })
)

lock(
  'exactly one of several concurrent processes gets the lock, and exactly one after it dies',
  scoped(async (use) => {
    const home = use(await temporary())
    for (let round = 0; round < 2; round++) {
      const all = Array.from({ length: 3 }, () => contender(home.path))
      try {
        await Promise.all(all.map((one) => one.ready()))
        for (const one of all) one.go()
        const results = await Promise.all(all.map((one) => one.result()))
        const taken = all.filter((_, i) => results[i] === 'ready taken.')
        assert.is(taken.length, 1, results.join(' '))
        assert.is(results.filter((result) => result === 'ready LOCKED.').length, 2)
        const refusal = await takeLock(home.path).catch((error) => `${error.code}: ${error.message}`)
        assert.match(`${refusal}`, `LOCKED: ${home.path} is in use by process ${taken[0]?.pid},`)
      } finally {
        await Promise.all(all.map((one) => one.kill()))
      }
    }
  })
)

lock(
  'one of many contenders in one process gets a stale lock',
  scoped(async (use) => {
    const home = use(await temporary())
    for (let round = 0; round < 5; round++) {
      const results = await Promise.allSettled(Array.from({ length: 8 }, () => takeLock(home.path)))
      const winners = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
      assert.is(winners.length, 1)
      await winners[0]?.release()
    }
  })
)

lock(
  'the PID of a killed or invisible process does not decide the lock',
  scoped(async (use) => {
    const home = use(await temporary())
    const label = join(home.path, 'lock-7')
    await writeFile(label, JSON.stringify({ pid: process.ppid }))
    const held = await takeLock(home.path)
    assert.equal(JSON.parse(await readFile(label, 'utf8')), { pid: process.pid })
    await writeFile(label, JSON.stringify({ pid: 2 ** 30 }))
    assert.is(await codeOf(takeLock(home.path)), 'LOCKED', 'a process of another container has it')
    await held.release()
  })
)

lock(
  'lock files damaged by a power failure do not block the lock',
  scoped(async (use) => {
    const home = use(await temporary())
    await (await takeLock(home.path)).release()
    for (const name of await readdir(join(home.path, '.lock'))) {
      await writeFile(join(home.path, '.lock', name), name === 'CURRENT' ? '' : 'torn')
    }
    const held = await takeLock(home.path)
    assert.is(await codeOf(takeLock(home.path)), 'LOCKED')
    await held.release()
  })
)

lock.run()
