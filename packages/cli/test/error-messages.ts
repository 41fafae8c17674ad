/** Error messages name the cause and the next step. */
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { fitted, width } from '../src/output/format.ts'
import { isLoopbackOnly } from '../src/session/addresses.ts'
import { COMMAND, cairn, cleanEnv, inTempFolder } from './support/run.ts'

const words = suite('words')

words('output on a full disk is one line and exit code 9', async () => {
  if (!existsSync('/dev/full')) {
    console.log('SKIPPED: no /dev/full')
    return
  }
  const full = await open('/dev/full', 'w')
  try {
    const child = spawn(process.execPath, [COMMAND, '--help'], {
      stdio: ['ignore', full.fd, 'pipe'],
      env: cleanEnv()
    })
    const output = ((await child.stderr?.toArray()) ?? []).join('')
    assert.is(output, 'error: the output could not be written: the disk is full\n')
    assert.is(child.exitCode ?? (await new Promise((resolve) => child.once('exit', resolve))), 9)
  } finally {
    await full.close()
  }
})

words('help works as a command, and a missing file is reported in words', async () => {
  assert.match((await cairn(['help', 'put'])).stdout, /^Usage: cairn put/)
  await inTempFolder(async (folder) => {
    const missing = join(folder, 'none')
    for (const command of [['cid'], ['car', 'import'], ['receipts', 'check']]) {
      const { stderr } = await cairn([...command, missing])
      assert.match(stderr, `error: ${missing}: there is no such file`)
    }
  })
})

words('a node that listens only on loopback is detected as unreachable', () => {
  assert.ok(isLoopbackOnly(['/ip4/127.0.0.1/tcp/4001', '/ip6/::1/tcp/1/p2p/12D3']))
  assert.not.ok(isLoopbackOnly(['/ip4/127.0.0.1/tcp/4001', '/ip4/192.168.1.7/tcp/4001']))
  assert.not.ok(isLoopbackOnly(['/dns4/node.example/tcp/4001']))
})

words('a table drops optional columns to fit a terminal, and is complete in a pipe', () => {
  const rows = [['photos', '3', 'b'.repeat(59)]]
  const show = (capacity: number | undefined) =>
    fitted(['NAME', 'COPIES', 'CID'], rows, { room: capacity, spare: ['CID'] })
  assert.match(show(undefined), 'b'.repeat(59))
  assert.match(show(40), /photos {2}3 {7}b{20,}…$/)
  for (const capacity of [20, 40, 60])
    for (const line of show(capacity).split('\n')) assert.ok(width(line) <= capacity, `${capacity}: ${line}`)
})

words.run()
