import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { connectorOf } from '../../src/text/connectors.ts'
import { columnsOf, linesOf, type MapNode, pathText, stateText } from '../../src/text/network-map.ts'

const id = (name: string) => name as MapNode['id']
const node = (name: string, fields: Partial<MapNode> = {}): MapNode => ({
  id: id(name),
  name,
  state: 'alive',
  zone: undefined,
  self: false,
  ...fields
})

const map = suite('network map')

map('the own site comes first, a site is never split, and a failure moves no node', () => {
  const nodes = [
    node('a'),
    node('n10', { zone: 'far' }),
    node('n9', { zone: 'far' }),
    node('z', { zone: 'home', self: true }),
    node('b')
  ]
  const namesOf = (all: MapNode[]) =>
    columnsOf(all).map((sites) => sites.map((site) => site.nodes.map(({ name }) => name).join()))
  assert.equal(namesOf(nodes), [
    ['z', 'n9,n10'],
    ['a', 'b']
  ])
  assert.equal(namesOf(nodes.map((one) => ({ ...one, state: 'dead' as const })).reverse()), namesOf(nodes))
})

map('a relayed path leads through its relay, and nothing leads to an offline node', () => {
  const nodes = [node('own'), node('relay'), node('far'), node('off', { state: 'dead' })]
  const paths = [{ to: id('relay') }, { to: id('far'), via: id('relay') }, { to: id('off') }]
  const sources = ['own', 'off', 'unlisted'].map((peer) => ({ peer: id(peer), bytesPerSecond: 1 }))
  const lines = linesOf(nodes, id('own'), { paths, repairs: [{ id: id('far'), bytesPerSecond: 3, sources }] })
  assert.equal(
    lines.map(({ type, from, to }) => `${type} ${from} ${to}`),
    ['direct own relay', 'relayed relay far', 'repair own far']
  )
})

map('a caption has only the figures that were measured', () => {
  const nodes = [node('server')]
  assert.is(pathText({ to: id('a') }, nodes), 'direct')
  assert.is(pathText({ to: id('a'), rttMs: 0.3 }, nodes), 'direct · <1 ms')
  assert.is(
    pathText({ to: id('a'), via: id('server'), rttMs: 83.6, bytesPerSecond: 1.2e6 }, nodes),
    'via server · 84 ms · 1.2 MB/s'
  )
  const goneAtMs = new Date(2026, 4, 3, 14, 3).getTime()
  assert.is(stateText(node('a', { state: 'dead' }), goneAtMs), 'offline')
  assert.is(stateText(node('a', { state: 'dead', goneAtMs }), goneAtMs + 60_000), 'offline since 14:03')
  assert.is(
    stateText(node('a', { state: 'dead', goneAtMs }), goneAtMs + 86_400_000),
    'offline since 3 May 2026, 14:03'
  )
})

map('the arrow of a repair touches the node that receives it', () => {
  const [left, right] = [
    { x: 100, y: 50, side: 1 },
    { x: 300, y: 90, side: -1 }
  ] as const
  assert.match(connectorOf('repair', left, right).head ?? '', /^M300 82L290 /)
  assert.match(connectorOf('repair', right, left).head ?? '', /^M100 42L110 /)
})

map.run()
