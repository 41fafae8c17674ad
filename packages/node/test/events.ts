/** The refusal of a peer by the version in its gossip. `test/upgrade` has it with a real old node. */
import { TESTNET_RULES } from '@cairn/core'
import { test } from 'uvu'
import { eventsOf, eventually, openNodes, shellOf } from './support/nodes.ts'
import { scoped } from './support/scope.ts'

const NETWORKS = {
  private: {},
  friends: { personal: true },
  open: { open: true },
  public: { open: true, replicas: 1, rules: TESTNET_RULES }
}
const REFUSAL = /it runs cairn 0\.5\.1, and this node works only with 0\.6\.0 and later\. Stop all nodes/

for (const [kind, create] of Object.entries(NETWORKS))
  test(
    `a node of 0.5.1 is refused with the upgrade step: ${kind}`,
    scoped(async (use) => {
      const net = use(await openNodes(1, { create, local: true }))
      const [current, old] = [net.at(0), await net.add({ local: true })]
      await net.gathered()
      const events = eventsOf(current)
      shellOf(old).dispatch({ type: 'describe', metadata: { version: '0.5.1+drnxivgbfhplz4' } })
      await eventually(async () => REFUSAL.test(JSON.stringify(events)), 'the refusal is logged')
      const isAlive = () => current.peers().find(({ id }) => id === old.id)?.state === 'alive'
      await eventually(async () => !isAlive(), 'the old node no longer counts as online')
    })
  )

test.run()
