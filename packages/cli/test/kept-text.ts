import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { keptText } from '../src/commands/ls-roots.ts'
import { width } from '../src/output/format.ts'

const list = suite('the list of what is kept')
const cid = (char: string) => `bafkrei${char.repeat(52)}`
const about = { kind: 'pin', bytes: 3e5, replicas: 3, lifetimeMs: 0, createdMs: 0 }
const shown = (...kept: [name: string, root: string][]) =>
  keptText(kept.map(([name, root]) => ({ ...about, name, root })) as never, 80).split('\n')

list('it fits a terminal, also where a folder is kept by a name and without one', () => {
  for (const line of shown(['photos', cid('a')], ['photos/', cid('a')], ['notes', cid('b')]))
    assert.ok(width(line) <= 80, line)
})

list('where one title is of two things, whole CIDs tell them apart', () => {
  const lines = shown(['photos', cid('a')], ['photos/', cid('b')]).join('\n')
  for (const char of ['a', 'b']) assert.ok(lines.includes(cid(char)), lines)
})

list.run()
