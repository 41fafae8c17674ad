import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { commandNameIn, DATA_COMMANDS, VALUED_OPTIONS } from '../../src/local/command-name.ts'
import { buildProgram } from '../../src/program.ts'

const programFor = (...args: string[]) => buildProgram({ streams: process, exit: 0 }, args)

test('the launcher knows every global option that takes a value', async () => {
  const { options } = await programFor('version')
  assert.equal(
    options.filter(({ required, optional }) => required || optional).map(({ long }) => long),
    VALUED_OPTIONS
  )
})

test('a data command loads no other command', async () => {
  for (const name of DATA_COMMANDS) {
    const { commands } = await programFor('--home', 'start', '--json', name, 'join')
    assert.equal(
      commands.map((command) => command.name()),
      [name]
    )
  }
})

test("an option's value is no command, and help needs all of them", () => {
  const names = ['--home put start', '--json put start', 'put --help', '--version', '-q'].map((line) =>
    commandNameIn(line.split(' '))
  )
  assert.equal(names, ['start', 'put', undefined, 'version', undefined])
})

test.run()
