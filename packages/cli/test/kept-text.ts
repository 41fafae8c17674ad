import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { rootsText } from '../src/commands/ls-roots.ts'
import { width } from '../src/output/format.ts'

const list = suite('listing of names and pins')
const cid = (char: string) => `bafkrei${char.repeat(52)}`
const options = { kind: 'pin', bytes: 3e5, replicas: 3, lifetimeMs: 0, createdMs: 0 }
const shown = (...kept: [name: string, root: string][]) =>
  rootsText(kept.map(([name, root]) => ({ ...options, name, root })) as never, 80).split('\n')

list('the list fits a terminal, even if a folder has both a name and a pin', () => {
  for (const line of shown(['photos', cid('a')], ['photos/', cid('a')], ['notes', cid('b')]))
    assert.ok(width(line) <= 80, line)
})

list('ambiguous titles are listed with full CIDs', () => {
  const lines = shown(['photos', cid('a')], ['photos/', cid('b')]).join('\n')
  for (const char of ['a', 'b']) assert.ok(lines.includes(cid(char)), lines)
})

list.run()
