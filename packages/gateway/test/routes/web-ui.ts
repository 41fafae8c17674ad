// limit: 120 s
import { gzipSync } from 'node:zlib'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { loneNode } from '../support/lone.ts'
import { serveNode } from '../support/splitting.ts'

/** Size limit of the web UI, gzipped, so that a phone on a slow link loads it in seconds. */
const PAGE_BYTES_MAX = 264_000

const page = suite('page')

page('the root URL serves the web UI to browsers and JSON to programs', async () => {
  const serving = await serveNode(loneNode(), { onStop: () => {} })
  try {
    const program = await fetch(serving.url)
    assert.is(program.headers.get('content-type'), 'application/json')
    const browser = await fetch(serving.url, {
      headers: { accept: 'text/html,application/xhtml+xml,*/*;q=0.8' }
    })
    const html = await browser.text()
    assert.is(browser.headers.get('content-type'), 'text/html; charset=utf-8')
    const rules = browser.headers.get('content-security-policy') ?? ''
    assert.match(rules, "default-src 'none'")
    assert.not.match(rules, /unsafe|\*|http/)
    assert.not.match(html, /<script>|https?:/)

    let bytes = gzipSync(html).length
    for (const [, path] of html.matchAll(/(?:src|href)="(\/page\/[^"]+)"/g)) {
      const part = await fetch(`${serving.url}${path}`)
      assert.is(part.status, 200, path)
      bytes += gzipSync(await part.text()).length
    }
    assert.ok(bytes > 10_000 && bytes < PAGE_BYTES_MAX, `${bytes} bytes`)
    assert.is((await fetch(`${serving.url}/page/..%2fmain.ts`)).status, 404)
  } finally {
    await serving.close()
  }
})

page.run()
