/** A repeated `cairn backup schedule` changes only the options that it names. */
import type { Schedule } from '@cairn/backup'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { collectUnset, mergeOptions } from '../src/commands/schedule-change.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const HOOKS = { before: 'stop', after: 'start', ping: 'https://example.org/secret' }
const ARGS = ['--name=db', '--encrypt', '--replicas=2', '--no-cache', '--keep-daily=7', '--exclude=a']
const EARLIER: Schedule = {
  name: 'db',
  path: '/db',
  paths: ['/db'],
  everyMs: 7 * DAY_MS,
  at: { minutes: 180, timeZone: 'UTC' },
  args: ARGS,
  createdMs: 0,
  ...HOOKS
}

const changed = (flags: Omit<Parameters<typeof mergeOptions>[2], 'name'>, earlier = EARLIER) =>
  mergeOptions(earlier, ['/db'], { name: 'db', ...flags })

test('every omitted option stays, and is named without its value', () => {
  const { kept, ...options } = changed({ every: DAY_MS })
  assert.equal(options, { everyMs: DAY_MS, minutes: 180, ...HOOKS, args: ARGS, isCommand: false })
  assert.is(
    kept.join(' '),
    '--at --before --after --ping --encrypt --replicas --no-cache --keep-daily --exclude'
  )
})

test('a given option replaces its negation, and a retention rule replaces all others', () => {
  const { args, before } = changed({ before: 'dump', encrypt: false, keepLast: 3, exclude: false })
  assert.is(before, 'dump')
  assert.is(args.join(' '), '--name=db --no-encrypt --keep-last=3 --no-exclude --replicas=2 --no-cache')
})

test('an option that is unset goes', () => {
  const { minutes, before, after, args } = changed({ unset: ['at', 'before', 'no-cache', 'replicas'] })
  assert.equal([minutes, before, after], [undefined, undefined, 'start'])
  assert.equal(args, ['--name=db', '--encrypt', '--keep-daily=7', '--exclude=a'])
  assert.throws(() => changed({ before: 'dump', unset: ['before'] }), /both given and unset/)
  assert.throws(() => collectUnset('keep-daily'), /cannot drop/)
})

test('an interval and a time of day stay together only if they fit', () => {
  const timeOf = ({ everyMs, minutes }: ReturnType<typeof changed>) => [everyMs, minutes]
  assert.equal(timeOf(changed({ at: 60 })), [7 * DAY_MS, 60])
  assert.equal(timeOf(changed({ every: HOUR_MS })), [HOUR_MS, undefined])
  assert.equal(timeOf(changed({ at: 60 }, { ...EARLIER, everyMs: HOUR_MS, at: undefined })), [DAY_MS, 60])
  assert.throws(() => changed({ at: 60, every: HOUR_MS }), /one or more days/)
})

test('operands stay a command only if they are the same', () => {
  const earlier = { ...EARLIER, paths: ['pg_dump', 'shop'], args: ['--stdin-from-command'] }
  const isCommand = (...operands: string[]) => mergeOptions(earlier, operands, { name: 'db' }).isCommand
  assert.equal([isCommand('pg_dump', 'shop'), isCommand('/db')], [true, false])
})

test.run()
