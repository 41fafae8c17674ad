import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { buildProgram } from '../src/program.ts'
import type { Program } from '../src/session/session.ts'

const commands = suite('commands')

commands('only the named command is loaded; help loads all', async () => {
  const { stdin, stdout, stderr } = process
  const program: Program = { streams: { stdin, stdout, stderr }, exit: 0 }
  const namesFor = async (...args: string[]) =>
    (await buildProgram(program, args)).commands.map((command) => command.name())
  const all = await namesFor()
  assert.ok(all.length > 30)
  for (const name of all) assert.equal(await namesFor('--home', 'put', name, 'ls'), [name])
  for (const args of [['--help'], ['put', '-h'], ['help', 'put'], ['putt'], ['put', '-V']])
    assert.equal(await namesFor(...args), all)
  assert.equal(await namesFor('--version'), ['version'])
})

commands.run()
