// limit: 400 s
// beside others
/** The web UI in a real browser: user workflows and security properties. */
import type { Page } from 'playwright-core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { clientOf, kill, type Node, withNodes } from '../support/nodes.ts'
import {
  button,
  choose,
  dialog,
  finish,
  goTo,
  heading,
  inBrowser,
  link,
  pickFile,
  review
} from '../support/web-ui.ts'

const page = suite('page')

/** A two-second video of a moving square, recorded by the browser. */
async function film(page: Page): Promise<Buffer> {
  const text = await page.evaluate(async () => {
    const canvas = document.createElement('canvas')
    const pen = canvas.getContext('2d') as CanvasRenderingContext2D
    const recorder = new MediaRecorder(canvas.captureStream(25), { mimeType: 'video/webm' })
    const parts: Blob[] = []
    recorder.ondataavailable = ({ data }) => parts.push(data)
    const stopped = new Promise((resolve) => {
      recorder.onstop = resolve
    })
    recorder.start()
    for (let i = 0; i < 50; i++) {
      pen.fillRect(i * 4, 20, 40, 40)
      await new Promise((resolve) => setTimeout(resolve, 40))
    }
    recorder.stop()
    await stopped
    const bytes = new Uint8Array(await new Blob(parts).arrayBuffer())
    return Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
  })
  return Buffer.from(text, 'latin1')
}

/** The node with the most blocks. With so few blocks, another node might hold none. */
async function fullest(nodes: readonly Node[]): Promise<Node> {
  const held = await Promise.all(nodes.map(async (node) => (await clientOf([node]).node()).usage.blocks))
  return nodes[held.indexOf(Math.max(...held))] as Node
}

page(
  'a user signs in, uploads and plays a video, and watches a repair',
  withNodes(async (world) => {
    const nodes = await world.network(3, { flags: ['--replicas', '2', '--repair-delay', '5s'] })
    const [node, ...others] = nodes as [Node, ...Node[]]
    const signIn = await clientOf([node]).admin.page()
    await inBrowser(signIn, async ({ page, requests }) => {
      await page.getByText('Sign out').waitFor()
      assert.is(page.url(), `${node.url}/`, 'the code is gone from the address')
      await page.getByText('Ready for your first files').waitFor()
      await heading(page, 'Files').waitFor() // the front page is chosen apart from the first poll
      await review(page, 'empty')

      await pickFile(page, () => button(page, 'Upload').click(), 'sea.webm', await film(page))
      await button(page, '2 of 2').click()
      const holders = dialog(page, 'Copies of "sea.webm"')
      await holders.locator('.marked').first().waitFor()
      const holding = await holders.getByRole('list', { name: 'Holders' }).locator('li').allTextContents()
      assert.ok(holding.every((name) => nodes.some((one) => one.name === name)))
      assert.equal((await holders.locator('.marked strong').allTextContents()).sort(), holding.sort())
      await review(page, 'holders')
      await finish(page, 'Copies')
      await link(page, 'sea.webm').click()
      await page.waitForFunction(() => (document.querySelector('video')?.readyState ?? 0) >= 2)
      await page.evaluate(() => document.querySelector('video')?.play())
      await page.waitForFunction(() => (document.querySelector('video')?.currentTime ?? 0) > 0.2)
      await link(page, 'Everything is safe').click()
      await page.getByRole('progressbar', { name: `Disk of ${node.name}` }).waitFor()
      await page.getByRole('img', { name: /^Disk usage/ }).waitFor()
      const box = ({ id }: Node) => page.locator(`[data-node="${id}"]`)
      const measured = /^direct · <?\d+ ms/
      for (const other of others) await box(other).getByText(measured).waitFor()
      await review(page, 'three-nodes')
      await box(others[0] as Node).click()
      await box(node).getByText(measured).waitFor() // as the other node reports it
      await box(node).click()
      await button(page, 'Add a node').click()
      await page.getByRole('img', { name: 'The invite as a QR code' }).waitFor()
      await review(page, 'invite')
      await finish(page, 'Add a node')

      const victim = await fullest(others)
      await kill([victim])
      await page.getByText(`${victim.name} is offline.`).waitFor()
      await box(victim)
        .getByText(/^offline since /)
        .waitFor()
      await page.getByText(/Everything has 2 copies/).waitFor()
      await page.getByText('Everything is safe').waitFor()
      await page.getByRole('list', { name: 'Warnings' }).getByText(`Offline: ${victim.name}.`).waitFor()
      assert.is(await page.locator('.verdict [role=status]', { hasText: /offline/i }).count(), 0)
      await review(page, 'nodes')
      await page.getByRole('button', { name: 'Remove from list' }).click()
      await page.getByText('all 2 online').waitFor()
      assert.not.ok(
        requests.some((url) => url.includes(node.token)),
        'the token stands in no address'
      )
    })
    await inBrowser(signIn, async ({ page }) => {
      await page.getByText('this sign-in link was already used').waitFor()
      await heading(page, 'Sign in to Cairn').waitFor()
      await page.getByLabel('Token').fill('wrong')
      await page.keyboard.press('Enter')
      await page.getByText(/^The token is not valid/).waitFor()
      await page
        .getByLabel('Token')
        .fill((await clientOf([node]).admin.tokens.add({ may: ['read:a'] })).token)
      await page.keyboard.press('Enter')
      await page.getByText('This one may only read:a.').waitFor()
      await page.getByLabel('Token').fill(node.token)
      await page.keyboard.press('Enter')
      await button(page, 'Upload').waitFor()
    })
  })
)

page(
  'untrusted names and files are always rendered as text',
  withNodes(async (world) => {
    const node = await world.start('n1', { flags: ['--replicas', '1'] })
    const client = clientOf([node])
    const attack = '<img src=x onerror=alert(1)>'
    const names = [attack, 'javascript:alert(2)', '../../etc', '50% & #1?']
    for (const name of names) await client.put(`<script>alert(3)</script>${attack}`, { ref: { name } })
    const files = [
      { path: `${attack}.html`, content: '<script>alert(4)</script>' },
      { path: '\u{202e}gpj.exe', content: 'it reads exe.jpg, and is no picture' },
      { type: 'symlink' as const, path: ['way'], target: new TextEncoder().encode('../elsewhere') }
    ]
    await client.putDir(files, { ref: { name: 'folder' } })
    const { token: reading } = await client.admin.tokens.add({ may: ['read'] })
    await inBrowser(await client.admin.page(), async ({ page }) => {
      await page.getByText('One copy only').waitFor()
      for (const name of names) {
        await choose(page, 'Remove', name)
        await finish(page, `Remove "${name}"?`, 'Cancel')
        await link(page, name).click()
        await heading(page, name).waitFor()
        await button(page, 'Download').waitFor()
        await goTo(page, 'Files')
      }
      await page.getByRole('link', { name: 'folder', exact: true }).click()
      await link(page, '\\u{202e}gpj.exe').waitFor()
      await choose(page, 'Delete', '\u{202e}gpj.exe')
      await dialog(page, 'Delete "\\u{202e}gpj.exe"?').waitFor()
      await finish(page, 'Delete', 'Cancel')
      await page.getByRole('link', { name: 'way', exact: true }).click()
      await page.getByText('Symbolic link to ../elsewhere').waitFor()
      await page.goBack()
      await page.getByRole('link', { name: `${attack}.html` }).click()
      await page.locator('pre').getByText('<script>alert(4)</script>').waitFor()
      await page.getByRole('button', { name: 'Sign out' }).click()
      await page.getByLabel('Token').fill(reading)
      await page.keyboard.press('Enter')
      await page.getByRole('button', { name: 'Sign out' }).waitFor()
      await button(page, 'More actions').click()
      assert.equal(await page.getByRole('menuitem').allTextContents(), ['Show copies'], 'it may only read')
      const { url } = await client.link('folder')
      await page.goto(url)
      await link(page, `${attack}.html`).click()
      await page.locator('pre').getByText('<script>alert(4)</script>').waitFor()
      await page.goto(`${url}/${encodeURIComponent(`${attack}.html`)}`) // as a recipient of the link would
      await page.waitForLoadState('networkidle')
      await page.goto(node.url)
      await page.getByText('One copy only').waitFor()
      await kill([node])
      await page.getByText(/^This page could not be updated since/).waitFor()
    })
  })
)

page.run()
