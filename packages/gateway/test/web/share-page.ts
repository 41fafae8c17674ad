// limit: 180 s
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { withSite } from '../support/site.ts'

const open = suite('open')
const CID = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'

open(
  'the page of a link is the same for all, asks this node alone, and has no word of the files in it',
  async () => {
    await withSite(async ({ url }) => {
      const page = await fetch(`${url}/open/${CID}`)
      const html = await page.text()
      assert.is(page.headers.get('content-type'), 'text/html; charset=utf-8')
      const rules = page.headers.get('content-security-policy') ?? ''
      assert.match(rules, "default-src 'none'")
      assert.match(rules, "connect-src 'self'")
      assert.not.match(rules, /unsafe|\*|http|sandbox/)
      assert.is(page.headers.get('referrer-policy'), 'no-referrer')
      assert.not.match(html, new RegExp(`<script>|https?:|${CID}`))
      for (const [, path] of html.matchAll(/(?:src|href)="(\/[^"]+)"/g)) {
        const part = await fetch(`${url}${path}`)
        assert.is(part.status, 200, path)
        assert.ok((await part.text()).length > 100, path)
      }
      assert.is((await fetch(`${url}/open/main.js`)).status, 400, 'no part of it, and no CID')
      assert.is((await fetch(`${url}/open/${CID}`, { method: 'POST' })).status, 405)
    })
  }
)

open.run()
