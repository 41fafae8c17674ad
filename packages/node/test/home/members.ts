// limit: 120 s
/** The member list that a node saves for its next start. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually, openNodes } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const members = suite('saved members')

members(
  'after a restart, an offline node keeps its name, and one that left is not missed',
  scoped(async (use) => {
    const net = use(await openNodes(2, { create: { open: false, replicas: 1 }, name: 'attic' }))
    const leaving = await net.add({ name: 'garage' })
    await net.gathered()
    const saved = () => readFile(join(net.home(1), 'members.json'), 'utf8').catch(() => '')
    const has = async (name: string) => (await saved()).includes(`"${name}"`)
    await eventually(async () => (await has('attic')) && (await has('garage')), 'both are saved')
    await leaving.leave()
    await eventually(async () => !(await has('garage')), 'the node that left is removed')
    await net.stopAll()
    const node = await net.restart(1)
    const others = node.peers().filter(({ id }) => id !== node.id)
    assert.equal(
      others.map(({ name }) => name),
      ['attic']
    )
  })
)

members.run()
