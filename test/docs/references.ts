/** Static checks of the manual: generated pages are current, and links and source paths exist. */
// beside others
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { referencePages } from '../../scripts/docs/reference-pages.ts'
import { filesBelow, none, ROOT, textOf } from '../structure/tree.ts'

const FENCE = /^```[\s\S]*?^```$/gm
const LINK = /\]\(([^)\s]+)\)/g
/** A path from the repository's root in backticks. Patterns, such as `packages/NAME`, do not match. */
const SOURCE_PATH = /`((?:packages|scripts|test|docs|container|\.ci)\/[a-z\d./-]*)`/g

function pages(): string[] {
  const top = ['README', 'ARCHITECTURE', 'CONTRIBUTING', 'CHANGELOG', 'SECURITY'].map((name) => `${name}.md`)
  return [...top, ...['docs', 'packages', 'scripts/bench'].flatMap((folder) => filesBelow(folder, '.md'))]
}

/** The anchors that GitHub derives from a page's headings. */
function anchorsOf(text: string): string[] {
  return [...text.replace(FENCE, '').matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-')
  )
}

function brokenLinks(page: string, text: string): string[] {
  const links = [...text.replace(FENCE, '').matchAll(LINK)].map(([, link = '']) => link)
  return links.filter((link) => {
    if (/^[a-z]+:/.test(link)) return false
    const [path = '', anchor] = link.split('#')
    const target = path === '' ? page : join(dirname(page), path)
    if (!existsSync(join(ROOT, target))) return true
    return anchor !== undefined && !anchorsOf(textOf(target)).includes(anchor)
  })
}

const references = suite('docs references')

references('the generated pages match the code', () => {
  const stale = Object.entries(referencePages()).filter(([path, text]) => textOf(path) !== text)
  none(
    stale.map(([path]) => path),
    'these pages are stale: run npm run docs'
  )
})

references('the link check finds a missing file and a missing heading', () => {
  const text =
    '[a](../README.md#quick-start) [b](../README.md#nowhere) [c](nowhere.md) [d](https://a.example)'
  assert.equal(brokenLinks('docs/README.md', text), ['../README.md#nowhere', 'nowhere.md'])
})

references('every relative link leads to a file and heading', () => {
  none(
    pages().flatMap((page) => brokenLinks(page, textOf(page)).map((link) => `${page}: ${link}`)),
    'these links are broken'
  )
})

references('the index lists every page of the manual', () => {
  const index = textOf('docs/README.md')
  none(
    filesBelow('docs', '.md').filter(
      (page) => page !== 'docs/README.md' && !index.includes(`](${page.replace('docs/', '')})`)
    ),
    'add these pages to docs/README.md'
  )
})

references('every source path exists', () => {
  const missing = pages().flatMap((page) => {
    // A module's README may also give paths from the root of its package.
    const bases = [ROOT, join(ROOT, /^packages\/\w+/.exec(page)?.[0] ?? '')]
    return [...textOf(page).matchAll(SOURCE_PATH)]
      .filter(([, path = '']) => !bases.some((base) => existsSync(join(base, path))))
      .map(([, path]) => `${page}: ${path}`)
  })
  none(missing, 'these files were moved or removed')
})

references.run()
