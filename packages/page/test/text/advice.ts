import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { withoutCommands } from '../../src/text/advice.ts'

test('what has happened stays, and the advice for a terminal goes', () => {
  const cases = [
    ['nas is offline; run cairn forget NODE', 'nas is offline'],
    ['no block is left: run cairn status', 'no block is left'],
    [
      'it is full. Empty the trash (cairn trash purge --all), or add a node',
      'it is full. Empty the trash, or add a node'
    ],
    ['nas is gone. Start it, or run `cairn forget NODE`. Then wait.', 'nas is gone. Start it. Then wait.'],
    ['it is not mounted; if it is gone, run it with --allow-shrink', 'it is not mounted'],
    ['states stay.\n  To remove a state: cairn rm TITLE', 'states stay.']
  ]
  for (const [message = '', shown] of cases) assert.is(withoutCommands(message), shown)
})

test("a user's name that looks like a command stays", () => {
  const texts = [
    'cannot read ~/notes --final b',
    'it failed: "cairn status" exists',
    'it failed: cairn ls.txt'
  ]
  for (const text of texts) assert.is(withoutCommands(text), text)
})

test.run()
