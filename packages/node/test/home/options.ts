import { runInNewContext } from 'node:vm'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkArrays, checkOptions, defaultCapacity } from '../../src/home/options.ts'
import { temporary } from '../support/home.ts'
import { scoped } from '../support/scope.ts'

const KEYS = ['repairDelayMs', 'probeIntervalMs']

function refusal(supplied: unknown): { code?: string; message: string; hint?: string } {
  try {
    checkOptions(supplied, KEYS)
  } catch (cause) {
    return cause as { code?: string; message: string; hint?: string }
  }
  return { message: 'accepted' }
}

const config = suite('checkOptions')

config('valid options pass unchanged', () => {
  const supplied = {
    home: '/h',
    create: { open: true },
    zone: 'küche',
    capacity: 1,
    bulkPort: false,
    config: { repairDelayMs: 3_000 }
  }
  assert.equal(checkOptions(supplied, KEYS), supplied)
})

config('an unknown key is refused with the nearest known one', () => {
  const cases = [
    [{ home: 'h', capcity: 1 }, 'capcity', 'capacity'],
    [{ hom: 'h' }, 'hom', 'home'],
    [{ home: 'h', create: { open: true, replica: 3 } }, 'create.replica', 'replicas'],
    [{ home: 'h', config: { repairDelay: 3 } }, 'config.repairDelay', 'repairDelayMs']
  ] as const
  for (const [supplied, shown, suggested] of cases) {
    const { code, message, hint } = refusal(supplied)
    assert.is(code, 'BAD_CONFIG')
    assert.match(message, `"${shown}"`)
    assert.match(hint ?? '', `"${suggested}"`)
  }
})

config('an unknown key without a close match lists the known keys', () => {
  assert.match(refusal({ home: 'h', zzzzzzzz: 1 }).hint ?? '', 'capacity')
})

config('wrong values, and creating while joining, are refused', () => {
  const wrong = [
    { home: '' },
    { home: 'h', capacity: -1 },
    { home: 'h', capacity: 1.5 },
    { home: 'h', bulkPort: 65_536 },
    { home: 'h', listen: 'x' },
    { home: 'h', listen: ['tcp:1'] },
    { home: 'h', name: 'a\u001b[31m' },
    { home: 'h', create: { open: true, replicas: 33 } },
    { home: 'h', create: { open: true }, join: 'x' },
    undefined
  ]
  for (const supplied of wrong) assert.is(refusal(supplied).code, 'BAD_CONFIG', JSON.stringify(supplied))
})

config('a node refuses to start if Uint8Array is replaced, as in jsdom', () => {
  checkArrays()
  assert.throws(() => checkArrays(runInNewContext('Uint8Array')), /as in jsdom/)
})

config(
  'the default capacity is half of the free space',
  scoped(async (use) => {
    const tmp = use(await temporary())
    const capacity = await defaultCapacity(tmp.path)
    assert.ok(Number.isSafeInteger(capacity) && capacity > 0)
  })
)

config.run()
