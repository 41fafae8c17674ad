/**
 * Takes the picture of the network for the README. Six real nodes run on emulated lines, four of them
 * behind NAT. One is killed, and the web UI is photographed during the repair. The addresses look public,
 * but the namespaces have no route to the outside. It needs root, nftables and Chromium.
 *
 * Run: node scripts/bootstrap.mjs scripts/screenshots.ts [--out docs/images/page-network.png]
 */
import { randomBytes } from 'node:crypto'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeStatus } from '@cairn/client'
import { chromium } from 'playwright-core'
import { browserHere } from '../test/support/browser.ts'
import { until } from './bench/daemons.ts'
import { flagsOf } from './bench/flags.ts'
import { type Namespace, type Site, withSites } from './bench/sites/emulator.ts'
import { behindNat } from './bench/sites/nat.ts'
import { createMember, type Member } from './bench/soak/member.ts'
import { ensureBundle } from './cli-bundle.mjs'

/** A site with a zone is behind a router that defeats hole punching. Only the first node opens a port. */
const SITES: { names: string[]; zone?: string; upMbit: number; downMbit: number; rttMs: number }[] = [
  { names: ['frankfurt'], upMbit: 20, downMbit: 4, rttMs: 12 },
  { names: ['helsinki'], upMbit: 20, downMbit: 4, rttMs: 50 },
  { names: ['attic', 'laptop'], zone: 'home', upMbit: 10, downMbit: 2, rttMs: 20 },
  { names: ['nas'], zone: 'parents', upMbit: 2, downMbit: 4, rttMs: 40 },
  { names: ['desk'], zone: 'studio', upMbit: 2, downMbit: 2, rttMs: 30 }
]
const [VIEWER, VICTIM] = ['attic', 'nas']
/** Enough for a repair that lasts longer than the five seconds over which its rate is measured. */
const PHOTOS = { count: 64, bytes: 300_000 }
const WAIT_MS = 120_000

const flags = flagsOf({ out: 'docs/images/page-network.png' })
const browserPath = browserHere()
if (browserPath === undefined) throw new Error('Chromium is not installed')

type Started = Map<string, { member: Member; machine: Namespace }>

async function startNodes(sites: readonly Site[], directory: string, started: Started): Promise<void> {
  let invite: string | undefined
  const joins: Promise<void>[] = []
  for (const [k, { names, zone }] of SITES.entries()) {
    const site = sites[k] as Site
    const machine = zone === undefined ? site : await behindNat(site, 'random')
    for (const name of names) {
      const member = createMember(name, machine, directory)
      started.set(name, { member, machine })
      const start = async (...command: string[]): Promise<void> => {
        const options = ['--capacity', '2GB', '--repair-delay', '5s', ...(zone ? ['--zone', zone] : [])]
        if (!(await member.start(...command, ...options))) throw new Error(`${name} does not start`)
      }
      if (invite === undefined) {
        await start('start', '--listen', `${site.address}:4001`)
        invite = (await member.cairn<{ invite: string }>('invite')).invite
      } else joins.push(start('join', invite))
    }
  }
  await Promise.all(joins)
}

/** Playwright talks to the browser through pipes, so a wrapper can move it to the node's machine. */
async function launchAt({ command }: Namespace, directory: string) {
  const executablePath = join(directory, 'browser')
  const line = command(browserPath as string, []).flat()
  await writeFile(executablePath, `#!/bin/sh\nexec ${line.join(' ')} "$@"\n`, { mode: 0o700 })
  return await chromium.launch({ executablePath, args: ['--no-proxy-server'] })
}

async function photograph(started: Started, directory: string): Promise<void> {
  const [viewer, victim] = [started.get(VIEWER), started.get(VICTIM)]
  if (viewer === undefined || victim === undefined) throw new RangeError('no such node in SITES')
  const isHealthy = async () => {
    const { verdict, alive, reason } = await viewer.member.cairn<NodeStatus>('status')
    if (verdict !== 'healthy' || alive < started.size) throw new Error(reason)
  }
  await until('the nodes have met', isHealthy)
  const photos = join(directory, 'photos')
  await mkdir(photos)
  for (let i = 0; i < PHOTOS.count; i++) await writeFile(join(photos, `${i}.jpg`), randomBytes(PHOTOS.bytes))
  await viewer.member.cairn('put', photos, '--name', 'photos')
  await until('every block has its copies', isHealthy)
  const { url } = await viewer.member.cairn<{ url: string }>('open', '--no-browser')
  const browser = await launchAt(viewer.machine, directory)
  try {
    const page = await browser.newPage({ viewport: { width: 1_200, height: 800 }, deviceScaleFactor: 1.5 })
    page.setDefaultTimeout(WAIT_MS)
    await page.goto(url)
    await page.getByRole('link', { name: 'Nodes' }).click()
    await page.getByText('Everything is safe').waitFor()
    await victim.member.stop('SIGKILL')
    await page.locator('.sites .repair').nth(1).waitFor({ state: 'attached' })
    await page.screenshot({ path: flags.out })
  } finally {
    await browser.close()
  }
}

ensureBundle(process.execPath, process.execArgv, 'modules')
const directory = await mkdtemp(join(tmpdir(), 'cairn-screenshots-'))
const lines = SITES.map((site, k) => ({ ...site, loss: 0, queueMs: 30, address: `11.${k + 1}.0.1` }))
await withSites(lines, async (sites) => {
  const started: Started = new Map()
  try {
    await startNodes(sites, directory, started)
    await photograph(started, directory)
  } finally {
    await Promise.all([...started.values()].map(({ member }) => member.stop('SIGKILL')))
    await rm(directory, { recursive: true })
  }
})
console.log(flags.out)
