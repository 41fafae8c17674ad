/** The commands that the answers of the first start lead to. */

import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { phraseOf } from '@cairn/client'
import { inviteText } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { freeNodeName, startCommandOf } from '../src/commands/first-start.ts'
import { writeRunning } from '../src/session/home.ts'
import { readSecret } from '../src/session/secret.ts'
import { inScope } from './support/scope.ts'

const MACHINE = { name: 'ann', capacityBytes: 5, startsAtLogin: false, addsDesktopEntry: false }
const ADDRESS = '/ip4/192.0.2.1/tcp/4001/p2p/12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA'

function inviteUntil(expiresS: number): string {
  const key = { key: 'A'.repeat(43), terms: { once: '00'.repeat(8), expiresS } }
  return inviteText({ addresses: [ADDRESS], network: '00'.repeat(16), personal: true, key })
}

const LISTENING = { port: 4_001, isConfigured: false }

const joinWith = (invite: string) =>
  startCommandOf({ ...MACHINE, type: 'join', invite }, LISTENING).catch(({ code }) => code)

test('a founder listens on the port that the page has shown, or on that of its address', async () => {
  const flagsOf = async (address: string, listening = LISTENING) =>
    (await startCommandOf({ ...MACHINE, type: 'found', address }, listening)).args.slice(4)
  assert.equal(await flagsOf(''), ['--listen=4001'])
  assert.equal(await flagsOf('', { port: 5_000, isConfigured: true }), [])
  assert.equal(await flagsOf('192.0.2.1'), ['--listen=4001', '--advertise=/ip4/192.0.2.1/tcp/4001'])
  assert.equal(await flagsOf('nas.test:5000'), ['--listen=5000', '--advertise=/dns/nas.test/tcp/5000'])
})

test('the invite is taken out of its message, and is not an argument', async () => {
  const invite = inviteUntil(2 ** 32)
  assert.equal(await joinWith(`See https://example.org/cairn/ and join:\n${invite}\nBye`), {
    args: ['join', '-', '--name=ann', '--capacity=5B'],
    stdin: invite
  })
})

test('a file, a DNS name, a bare address and an expired invite are refused', async () => {
  for (const text of ['./invite.txt', 'nas.test', ADDRESS]) assert.is(await joinWith(text), 'BAD_INVITE')
  assert.is(await joinWith(inviteUntil(1)), 'WRONG_SECRET')
})

test('a name that is taken gets a number, within the limit on names', () => {
  assert.is(freeNodeName('bob', ['ann']), 'bob')
  assert.is(freeNodeName('bob', ['bob', 'bob-2']), 'bob-3')
  assert.is(freeNodeName('b'.repeat(40), ['b'.repeat(40)]), `${'b'.repeat(38)}-2`)
})

test('a wrong recovery phrase can be corrected until something is stored', () =>
  inScope(
    async ({ cairn, folder, url }) => {
      const [home, paper] = [join(folder, 'home'), join(folder, 'paper')]
      const recover = async (byte: number) => {
        await writeFile(paper, phraseOf(new Uint8Array(32).fill(byte)))
        const { stderr } = await cairn('key', 'recover', paper)
        return { stderr, byte: (await readSecret(home))?.[0] }
      }
      await recover(1)
      assert.is((await recover(2)).byte, 1, 'a node of another data directory cannot tell')
      await writeRunning(home, { pid: process.pid, url, addresses: [] })
      const corrected = await recover(2)
      assert.is(corrected.byte, 2, corrected.stderr)
      assert.is(
        await readFile(`${/now in (.*)\./.exec(corrected.stderr)?.[1]}`, 'utf8'),
        `${'01'.repeat(32)}\n`
      )
      assert.is((await cairn('put', paper, '--encrypt')).exit, 0)
      const refused = await recover(3)
      assert.is(refused.byte, 2)
      assert.match(refused.stderr, 'already has a different encryption key')
    },
    { personal: true, replicas: 1 }
  ))

test.run()
