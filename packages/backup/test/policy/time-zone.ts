import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { machineTimeZone, parseTimeZone, toLocalMs } from '../../src/policy/time-zone.ts'

const test = suite('time zones')

test('each form of TZ is understood or refused', () => {
  const zones = {
    '': 'UTC',
    UTC0: 'UTC',
    'JST-9': '+09:00',
    'GMT+3': '-03:00',
    ':Europe/Berlin': 'Europe/Berlin',
    '/none/zoneinfo/Asia/Tokyo': 'Asia/Tokyo'
  }
  for (const [TZ, zone] of Object.entries(zones)) assert.is(machineTimeZone({ TZ }), zone)
  for (const TZ of ['CET-1CEST,M3.5.0,M10.5.0/3', 'Europe/Berln', 'ABC-99'])
    assert.throws(() => machineTimeZone({ TZ }), /no known name/)
  assert.throws(() => parseTimeZone('BST'), /several/)
  assert.is(toLocalMs(5, 'Etc/Unknown'), 5, 'as version 0.3.0 stored an empty TZ')
})

test('a POSIX offset counts westwards', () => {
  const parts = [
    fc.constantFrom('ABC', '<+05>'),
    fc.constantFrom('', '+', '-'),
    fc.nat(14),
    fc.nat(59)
  ] as const
  const property = fc.property(...parts, (name, sign, hours, minutes) => {
    const zone = machineTimeZone({ TZ: `${name}${sign}${hours}:${`${minutes}`.padStart(2, '0')}` })
    return toLocalMs(0, zone) === (sign === '-' ? 1 : -1) * (60 * hours + minutes) * 60_000
  })
  fc.assert(property, { seed: 9 })
})

test.run()
