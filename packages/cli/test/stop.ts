/** `cairn stop` with a node other than the local one. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { writeRunning } from '../src/session/home.ts'
import { inScope } from './support/scope.ts'

const stop = suite('stop')

stop('stopping another node does not wait for the local one', async () => {
  await inScope(async ({ folder, node, cairn }) => {
    const home = join(folder, 'home')
    await writeRunning(home, { pid: process.pid, url: 'http://127.0.0.1:1', addresses: [] })
    const { exit, stdout, stderr } = await cairn('stop') // with --node
    assert.equal([exit, stdout], [0, `stopped ${node.name}\n`], stderr)
  })
})

stop.run()
