import { keyOf } from '@cairn/blocks'
import { signChange } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { OutEntry } from '../../src/channels/frame.ts'
import { cryptoOf, openIdentity } from '../../src/home/identity.ts'
import { parseInvite } from '../../src/home/network.ts'
import type { Answer } from '../../src/net/bulk-server.ts'
import { openTransport } from '../../src/net/transport.ts'
import type { Transport } from '../../src/net/transport-types.ts'
import { temporary } from '../support/home.ts'
import { blocksOf, onDisk, openNodes } from '../support/nodes.ts'
import { membershipOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const receive = suite('receive')

receive(
  'only valid blocks with valid claims get a receipt, and duplicates in a frame are refused',
  scoped(async (use) => {
    const net = use(await openNodes(1))
    const { path } = use(await temporary())
    const identity = await openIdentity(`${path}/key`)
    const { network, secret, addresses } = parseInvite(net.at(0).invite({ lifetimeMs: Infinity })) as {
      network: string
    } & ReturnType<typeof parseInvite>
    const ignore = () => undefined
    const transport: Transport = await openTransport({
      ...(await membershipOf(
        { id: network, secret: secret as string, open: false, replicas: 3 },
        identity.privateKey
      )),
      listen: ['/ip4/127.0.0.1/tcp/0'],
      on: { message: ignore, connected: ignore, disconnected: ignore, found: ignore, rejected: ignore },
      bulk: {
        receive: async () => ({ items: [] }),
        sizes: async () => [],
        read: async () => undefined,
        claims: async () => []
      }
    })
    try {
      const to = await transport.dial(addresses)
      const [first, second, third, unclaimed] = blocksOf(4, 1_000)
      if (!first || !second || !third || !unclaimed) throw new RangeError('four blocks')
      const options = {
        network,
        owner: identity.id,
        kind: 'upload',
        id: 'ab'.repeat(32),
        sequence: 1
      } as const
      const keys = [first, second, third].map(({ cid }) => keyOf(cid))
      const change = { ...options, live: true, replicas: 3, lifetimeMs: 0 }
      const claims = signChange(change, keys, cryptoOf(identity))
      const entry = ({ cid, bytes }: typeof first): OutEntry => {
        return { key: keyOf(cid), bytes, proofs: [claims.get(keyOf(cid))?.proof ?? new Uint8Array(9)] }
      }
      const sendWith = async (unsigned: boolean, entries: OutEntry[]): Promise<Answer[]> => {
        const answers: Answer[] = []
        const onAnswer = (answer: Answer): void => void answers.push(answer)
        await transport.sendBlocks(to, entries, { unsigned, onAnswer })
        return answers
      }
      const send = (...entries: OutEntry[]) => sendWith(false, entries)
      const outcomes = (answers: Answer[]) =>
        answers.flatMap(({ items }) => items.map(({ outcome }) => outcome))

      const good = await send(entry(first), entry(unclaimed))
      assert.equal(outcomes(good), ['held', 'refused'])
      assert.ok(good[0]?.receipt)
      const unsigned = await sendWith(true, [entry(first)])
      assert.equal([outcomes(unsigned), unsigned[0]?.receipt], [['held'], undefined])
      const wrong = await send({ ...entry(second), bytes: third.bytes })
      assert.equal(outcomes(wrong), ['refused'])
      assert.is(wrong[0]?.receipt, undefined)
      const { bytes: _bytes, ...claimOnly } = entry(third)
      const twice = await send(claimOnly, entry(third)).then(outcomes, () => ['failed', 'failed'])
      assert.equal(twice, ['failed', 'failed'])
      assert.equal(outcomes(await send(claimOnly)), ['absent'])
      assert.equal(outcomes(await send(entry(third))), ['held'])
      await net.at(0).stop()
      const after = await onDisk(net.home(0), [first, second, third, unclaimed])
      assert.equal(
        after.map((stat) => stat !== undefined),
        [true, false, true, false]
      )
    } finally {
      await transport.close()
    }
  })
)

receive.run()
