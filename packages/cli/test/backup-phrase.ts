import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { phraseOf } from '@cairn/client'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { confirmPhrase, offerEncryption } from '../src/commands/backup-phrase.ts'
import type { Output } from '../src/output/output.ts'
import {
  isPhraseConfirmed,
  isPhraseUnseen,
  ownSecret,
  readSecret,
  writeSecret
} from '../src/session/secret.ts'
import { inTempFolder } from './support/run.ts'
import { inScope } from './support/scope.ts'

/** A terminal that answers each question with the next line, and then closes its input. */
function terminal(home: string, answers: (string | (() => Promise<string>))[], isTTY = true) {
  const [stdin, stderr] = [
    Object.assign(new PassThrough(), { isTTY }),
    Object.assign(new PassThrough(), { isTTY })
  ]
  stderr.on('data', (text) => {
    if (!/(\[Y\/n\]|paper:) $/.test(`${text}`)) return
    const answer = answers.shift()
    setImmediate(async () => {
      if (answer === undefined) stdin.end()
      else stdin.write(`${typeof answer === 'string' ? answer : await answer()}\n`)
    })
  })
  const warnings: string[] = []
  const warn = (text: string) => warnings.push(text)
  const out = { streams: { stdin, stderr }, json: false, warn, info: warn } as unknown as Output
  return { home, out, signal: new AbortController().signal, warnings }
}

/** Returns the warnings. */
async function confirmWith(home: string, answers: string[], isTTY = true): Promise<string[]> {
  const { warnings, ...session } = terminal(home, answers, isTTY)
  await confirmPhrase(session)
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
    assert.not(await isPhraseConfirmed(home), 'nobody is known to have its phrase')
  }))

test('an offer to encrypt ends with a confirmed phrase, or without a key, or stops the backup', () =>
  inTempFolder(async (home) => {
    for (const answers of [[], ['n']]) assert.not(await offerEncryption(terminal(home, answers)))
    assert.is(await readSecret(home), undefined)
    const refusal = await offerEncryption(terminal(home, ['y', 'a', 'b', 'c'])).catch(String)
    assert.match(`${refusal}`, 'was not confirmed')
    const typeBack = async () => phraseOf((await ownSecret(home)).secret).replace(/ .* /, ' ')
    assert.ok(await offerEncryption(terminal(home, ['', typeBack])))
    assert.ok(await isPhraseConfirmed(home))
  }))

test('in a private network a backup is encrypted if it is new and its phrase was seen', () =>
  inScope(async ({ cairn, folder }) => {
    const isEncrypted = async (name: string, ...flags: string[]): Promise<boolean> => {
      await cairn('backup', join(folder, 'tree', 'a.txt'), '--name', name, ...flags)
      return 'hiddenAs' in JSON.parse((await cairn('ref', 'get', name, '--json')).stdout)
    }
    await cairn('put', join(folder, 'tree', 'a.txt'), '--encrypt')
    assert.not(await isEncrypted('early'), 'the key exists, but nobody has noted it')
    await cairn('key', 'phrase')
    assert.ok(await isEncrypted('late'))
    assert.not(await isEncrypted('declined', '--no-encrypt'))
    assert.not(await isEncrypted('early'))
    await cairn('rm', 'early')
    assert.not(await isEncrypted('early'), 'its states continue it')
  }))

test.run()
