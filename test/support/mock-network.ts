/** API answers for a network that is too large to start: sites behind NAT, two relays, and a repair. */
import type { Page } from 'playwright-core'

const HOSTILE_NAME = '<img src=x onerror=alert(1)>\u{202e}'

const OFFLINE = 4
const SITES = ['home', 'studio', 'parents', 'office', 'site 203.0.113.7', 'workshop']

function nodeAt(k: number) {
  const isRelay = k === 1 || k === 2
  const name = isRelay ? `relay-${k}` : k === 49 ? HOSTILE_NAME : `node-${k}`
  const reach = isRelay ? {} : { zone: SITES[k < 3 ? 0 : (k - 3) % SITES.length], relays: ['id-1', 'id-2'] }
  const state = k === OFFLINE ? { state: 'dead', goneMs: 3 * 86_400_000 } : { state: 'alive' }
  const rest = {
    incarnation: 1,
    addresses: [],
    capacity: 2e12,
    full: false,
    version: '0.5.0',
    connected: true
  }
  return { id: `id-${k}`, name, self: k === 0, ...reach, ...state, ...rest }
}

/** Only node-0 and relay-1 report their paths. Every third path of node-0 has no rate yet. */
function trafficOf(nodes: ReturnType<typeof nodeAt>[], from: string | null) {
  const paths = nodes.flatMap(({ id }, k) => {
    if (id === from || k === OFFLINE) return []
    const isRelayed = from === 'id-0' && k > 3 && k % 2 === 1
    const rate = k % 3 === 0 ? {} : { bytesPerSecond: 250_000 * k }
    return { to: id, rttMs: 10 + k, ...rate, ...(isRelayed && { via: 'id-1' }) }
  })
  const repairs = nodes.slice(5).flatMap(({ id }, k) => {
    const bytesPerSecond = 1e6 + 1e5 * k
    return k % 4 === 0 ? { id, bytesPerSecond, sources: [{ peer: `id-${k + 3}`, bytesPerSecond }] } : []
  })
  return { repairs, ...((from === 'id-0' || from === 'id-1') && { paths }) }
}

export async function mockNetwork(page: Page, count: number): Promise<void> {
  const nodes = Array.from({ length: count }, (_, k) => nodeAt(k))
  await page.route('**/v1/peers', (route) => route.fulfill({ json: { peers: nodes } }))
  await page.route('**/v1/nodes/traffic?*', (route) => {
    const from = new URL(route.request().url()).searchParams.get('from')
    return route.fulfill({ json: trafficOf(nodes, from) })
  })
}
