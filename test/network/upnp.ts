/**
 * Port mapping against Debian's miniupnpd with nftables. A node in a public network detects that it is
 * unreachable, has the router forward its port, and advertises the external address. The mapping is removed
 * when the node stops. Home, router and outside are network namespaces that no packet leaves.
 */
// limit: 240 s
// beside others
import { execFile, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually } from '../support/eventually.ts'
import { run, WHY_NO_SPACES } from '../support/netns.ts'
import { cairn, lastJson, stop, withNodes } from '../support/nodes.ts'
import { HOME_IP, OUTSIDE_IP, type Site, withRouters } from '../support/router.ts'

const ROUTER = '/usr/sbin/miniupnpd'
const PORT = 4001
/** The first reachability check may run before the node has peers, and the next runs a minute later. */
const OPEN_MS = 120_000

const RULES = `table inet filter {
  chain forward {
    type filter hook forward priority 0; policy drop
    iifname "lan" accept; ct state established,related accept; jump miniupnpd
  }
  chain prerouting { type nat hook prerouting priority -100; jump prerouting_miniupnpd; }
  chain postrouting { type nat hook postrouting priority 100; jump postrouting_miniupnpd; }
  chain miniupnpd { }; chain prerouting_miniupnpd { }; chain postrouting_miniupnpd { }
}`

type Protocol = 'upnp' | 'natpmp'

/** The router announces IGD version 1, as OpenWrt does by default. */
const settingsOf = (protocol: Protocol) => `ext_ifname=wan
listening_ip=lan
enable_upnp=${protocol === 'upnp' ? 'yes' : 'no'}
enable_natpmp=${protocol === 'natpmp' ? 'yes' : 'no'}
secure_mode=yes
force_igd_desc_v1=yes
uuid=6c0ed1ac-0000-4000-8000-000000000001
allow 1024-65535 192.168.77.0/24 1024-65535
deny 0-65535 0.0.0.0/0 0-65535
`

/** Starts miniupnpd. Returns a function that stops it. */
async function serveRouter(router: string, folder: string, protocol: Protocol): Promise<() => Promise<void>> {
  const settings = join(folder, 'router.conf')
  await writeFile(settings, settingsOf(protocol))
  run('ip', 'netns', 'exec', router, 'nft', RULES)
  const args = ['netns', 'exec', router, ROUTER, '-d', '-f', settings, '-P', join(folder, 'router.pid')]
  const service = spawn('ip', args, { stdio: 'ignore' })
  const finished = new Promise((resolve) => service.once('exit', resolve))
  return async () => {
    service.kill()
    await finished
  }
}

const upnp = suite('upnp')

upnp('a node behind NAT maps its port, and removes the mapping when it stops', async () => {
  if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
  if (!existsSync(ROUTER)) return console.log('SKIPPED: miniupnpd is not installed')
  await withRouters(['ordinary'], (outside, sites) => {
    const { router, home, externalIp } = sites[0] as Site
    return withNodes(async (world) => {
      const end = await serveRouter(router, world.folder, 'upnp')
      try {
        const founds = ['--public', '--testnet', '--replicas', '1', '--listen', `${OUTSIDE_IP}:${PORT}`]
        const first = await world.start('first', { netns: outside, flags: founds })
        const ask = (node: typeof first, ...args: string[]) =>
          cairn([...args, '--home', node.home], { netns: node.options.netns as string })
        const invite = (await ask(first, 'invite')).stdout.trim()
        const flags = ['--listen', `0.0.0.0:${PORT}`]
        const inner = await world.start('inner', { netns: home, join: invite, flags })
        const address = `/ip4/${externalIp}/tcp/${PORT}`
        await eventually('others know where to reach it', OPEN_MS, async (report) => {
          const { stdout } = await ask(first, 'peers', '--json')
          report(stdout)
          return stdout.includes(address) ? true : undefined
        })
        const seen = await ask(inner, 'doctor', '--json')
        assert.is(seen.exit, 0, seen.stderr)
        assert.is(lastJson(seen.stdout).isReached, true)
        await stop([inner])
        const rules = await openIn(router)
        assert.not(rules.includes(`${PORT}`), rules)
        await stop([first])
      } finally {
        await end()
      }
    })()
  })
})

const MODULE = new URL('../../packages/node/src/net/port-mapping.ts', import.meta.url)
const MAP_AND_EXIT = `import { mapPorts } from '${MODULE}'
console.log(JSON.stringify((await mapPorts([${PORT}]))?.ports))`

upnp('without UPnP, the default gateway is asked by NAT-PMP', async () => {
  if (WHY_NO_SPACES !== undefined) return console.log(`SKIPPED: ${WHY_NO_SPACES}`)
  if (!existsSync(ROUTER)) return console.log('SKIPPED: miniupnpd is not installed')
  await withRouters(['ordinary'], (_outside, sites) => {
    const { router, home } = sites[0] as Site
    return withNodes(async (world) => {
      const end = await serveRouter(router, world.folder, 'natpmp')
      try {
        const node = [process.execPath, '--conditions=cairn-src', '--input-type=module', '-e', MAP_AND_EXIT]
        await eventually('the router has started, and maps the port', OPEN_MS, async () => {
          const { stdout } = await promisify(execFile)('ip', ['netns', 'exec', home, ...node])
          return stdout === `[${PORT}]\n` ? true : undefined
        })
        assert.match(await openIn(router), `${HOME_IP}:${PORT}`)
      } finally {
        await end()
      }
    })()
  })
})

/** The router's port forwarding rules. */
async function openIn(router: string): Promise<string> {
  const list = ['netns', 'exec', router, 'nft', 'list', 'chain', 'inet', 'filter', 'prerouting_miniupnpd']
  const child = spawn('ip', list, { stdio: ['ignore', 'pipe', 'inherit'] })
  let text = ''
  for await (const chunk of child.stdout) text += chunk
  return text
}

upnp.run()
