import { PassThrough } from 'node:stream'
import { phraseOf } from '@cairn/client'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { confirmPhrase } from '../src/commands/backup-phrase.ts'
import type { Output } from '../src/output/output.ts'
import { isPhraseUnseen, ownSecret, writeSecret } from '../src/session/secret.ts'
import { inTempFolder } from './support/run.ts'

/** Answers each question with the next line, and then closes the input. Returns the warnings. */
async function confirmWith(home: string, answers: string[], isTTY = true): Promise<string[]> {
  const [stdin, stderr] = [
    Object.assign(new PassThrough(), { isTTY }),
    Object.assign(new PassThrough(), { isTTY })
  ]
  stderr.on('data', (text) => {
    if (!/(\[Y\/n\]|paper:) $/.test(`${text}`)) return
    const answer = answers.shift()
    setImmediate(() => (answer === undefined ? stdin.end() : stdin.write(`${answer}\n`)))
  })
  const warnings: string[] = []
  const out = { streams: { stdin, stderr }, json: false, warn: (text: string) => warnings.push(text) }
  await confirmPhrase({ home, out: out as unknown as Output, signal: new AbortController().signal })
  assert.equal(answers, [])
  return warnings
}

test('a new phrase is asked for until it has been typed back, and no answer stops the backup', () =>
  inTempFolder(async (home) => {
    const words = phraseOf((await ownSecret(home)).secret).split(' ')
    assert.equal(await confirmWith(home, [], false), [])
    for (const answers of [[], ['n'], ['', 'a', 'b', 'c']])
      assert.match((await confirmWith(home, answers))[0]!, 'cairn key phrase')
    assert.ok(await isPhraseUnseen(home))
    assert.equal(await confirmWith(home, ['', 'wrong', ` ${words[0]!.toUpperCase()}, ${words[23]}`]), [])
    assert.not(await isPhraseUnseen(home))
  }))

test('a recovered key, or one of an earlier release, is not asked for', () =>
  inTempFolder(async (home) => {
    await writeSecret(home, new Uint8Array(32))
    assert.equal(await confirmWith(home, []), [])
  }))

test.run()
