import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { checkSeatRules, SEAT_RULES, type SeatRules, TESTNET_RULES } from '../../src/seats/rules.ts'

test('the built-in rules are valid', () => {
  assert.equal(checkSeatRules(SEAT_RULES), SEAT_RULES)
  assert.equal(checkSeatRules(TESTNET_RULES), TESTNET_RULES)
})

test('strips unknown fields', () => {
  assert.equal(checkSeatRules({ ...SEAT_RULES, more: 1 } as SeatRules), SEAT_RULES)
})

test('rejects an invalid rule, using its CLI name and units', () => {
  const wrong: [keyof SeatRules, unknown, string][] = [
    ['witnesses', 0, 'witnesses must be a whole number from 1 to 63, not 0'],
    ['witnesses', 1e9, 'from 1 to 63'],
    ['rangeMembers', 0, 'range-members must be'],
    ['roundMs', 1, 'round must be a whole number from 10 s to 7 d, not 1 ms'],
    ['ageingMs', Number.NaN, 'not NaN'],
    ['ageingMs', '14 days', 'from 1 min to 365 d, not 14 days'],
    ['ageingMs', 43_200_000, 'round (1 d) must not be above ageing (12 h)'],
    ['quotaPercent', undefined, 'quota must be a whole number from 1 % to 100 %'],
    ['newcomerBytes', 2 ** 20 + 0.5, 'newcomer must be a whole number from 1.0 MB'],
    ['leaseLeastMs', 181 * 86_400_000, 'lease-least (181 d) must not be above lease-most (180 d)']
  ]
  for (const [name, value, statement] of wrong) {
    assert.throws(
      () => checkSeatRules({ ...SEAT_RULES, [name]: value } as SeatRules),
      (error: Error & { code: string }) => error.code === 'BAD_CONFIG' && error.message.includes(statement),
      statement
    )
  }
})

test.run()
