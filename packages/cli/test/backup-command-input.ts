// limit: 120 s
import { join } from 'node:path'
import { scheduleReports } from '@cairn/backup'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { inProcess, inScope } from './support/scope.ts'

const dump = (text: string, end: string) => [
  process.execPath,
  '-e',
  `process.stdout.write('${text}'); ${end}`
]

test('the output of a command becomes a state only if the command succeeds', () =>
  inScope(async ({ cairn, folder, url, node }) => {
    const home = join(folder, 'home')
    const run = (first: string[], command: string[]) => {
      const flags = ['--name', 'db', '--stdin-from-command', '--home', home, '--node', url]
      return inProcess(['backup', ...first, ...flags, '--', ...command], node.token)
    }
    assert.is(
      (await run([], ['sh', '-c', 'printf wh; printf ol >/dev/stdout; printf e 2>/dev/stderr'])).exit,
      0
    )
    const failures: [string[], RegExp][] = [
      [dump('half', 'process.exitCode = 3'), /NOT saved: .* exited with 3/],
      [dump('half', "process.kill(process.pid, 'SIGKILL')"), /NOT saved: .* (was ended by|exited with)/],
      [dump('', ''), /NOT saved: the input is empty/],
      [['no-such-program'], /NOT saved: could not start no-such-program \(ENOENT\)/]
    ]
    for (const [command, message] of failures) {
      const { exit, stderr } = await run([], command)
      assert.match(stderr, message)
      assert.not.ok([0, 6, 10].includes(exit ?? 0))
    }
    assert.is((await cairn('cat', 'db')).stdout, 'whole')
    assert.is((await cairn('backup', 'ls', 'db')).stdout.match(/^db@/gm)?.length, 1)

    assert.is((await run(['schedule', '--every', '1d'], ['pg_dump', '-Fc', 'shop'])).exit, 0)
    const { paths, args } = (await scheduleReports(home, Date.now())).reports[0]?.schedule ?? {}
    assert.equal(
      [paths, args],
      [
        ['pg_dump', '-Fc', 'shop'],
        ['--name=db', '--stdin-from-command']
      ]
    )
  }))

test.run()
