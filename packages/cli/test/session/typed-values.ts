/** Empty and ambiguous values, for every command of the table. No command's action runs. */
import { PassThrough } from 'node:stream'
import type { Command } from 'commander'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { buildProgram } from '../../src/program.ts'
import type { Program } from '../../src/session/session.ts'

const test = suite('typed values')

const allOf = (command: Command): Command[] => [command, ...command.commands.flatMap(allOf)]
const pathOf = (command: Command): string[] =>
  command.parent ? [...pathOf(command.parent), command.name()] : []

/** The error or warning for a command line. */
async function complaintOf(...args: string[]): Promise<string> {
  const stderr = new PassThrough()
  const root = await buildProgram({ streams: { stdout: stderr, stderr } } as unknown as Program, args)
  for (const command of allOf(root)) command.action(() => {})
  return root.parseAsync(args, { from: 'user' }).then(
    () => `${stderr.read() ?? ''}`,
    ({ message }) => message
  )
}

test('only a few named options may be empty, and nothing expires at once', async () => {
  for (const command of allOf(await buildProgram({} as Program, []))) {
    for (const { long = '', required } of command.options) {
      if (!required || /^--(label|title|zone|exclude|join)$/.test(long)) continue
      assert.is(await complaintOf(...pathOf(command), long, ''), `${long} is empty`)
      if (long === '--expires')
        assert.is(await complaintOf(...pathOf(command), long, '0s'), '--expires 0s is too short')
    }
  }
  assert.is(await complaintOf('backup', 'docs', '', '--name', 'b'), 'PATH is empty')
  assert.is(await complaintOf('token', 'add', '--may', 'read', '--label', ''), '')
})

test('a lifetime that may mean months is refused or explained', async () => {
  const complaint = (time: string) => complaintOf('put', 'docs', '--lifetime', time)
  for (const time of ['6M', '1y 6 M']) assert.match(await complaint(time), 'may mean months or minutes')
  for (const time of ['6m', '1y6m']) assert.match(await complaint(time), 'means minutes')
  for (const time of ['6min', '1H30M', '5m30s', '30d']) assert.is(await complaint(time), '')
})

test.run()
