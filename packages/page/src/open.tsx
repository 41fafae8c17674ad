/**
 * Entry point of the page of a shared folder or file. `/open/CID#KEY/NAME` is encrypted content, whose key
 * the browser never sends. At any other address, the server lists and streams unencrypted content.
 */
import { parseCid, readLinkRoot } from '@cairn/blocks'
import { createClient, parseLink } from '@cairn/client'
import { linkText } from '@cairn/client/internal'
import { signal } from '@preact/signals'
import { render } from 'preact'
import { Browser, type BrowserProps } from './browser/browser.tsx'
import { useLoaded } from './controls/action.tsx'
import { Loading, Overlays } from './controls/layout.tsx'
import { jsonOf } from './state/api.ts'
import { linkSource, treeSource } from './state/source.ts'
import { decodePath } from './text/route.ts'
import { moment } from './text/times.ts'
import { sentence } from './text/verdict.ts'

interface Shared extends Pick<BrowserProps, 'source' | 'title' | 'hrefOf'> {
  footer: string
}

const isEncrypted = /^\/open\/[^/]+\/?$/.test(location.pathname)
const LOGO = '/open/icon.svg'
const hash = signal(location.hash)

const validUntil = (untilMs: number): string => `This link is valid until ${moment(untilMs)}.`

async function openEncrypted(): Promise<Shared> {
  const link = parseLink(location.href)
  if (link === undefined) throw new RangeError(`not the address of a page: ${location.href}`)
  const [title = 'Shared files'] = link.path
  const [client, root] = [createClient({ files: link.server, secrets: [link.secret] }), parseCid(link.cid)]
  await client.getBlock(root, { decrypt: true }) // fails if the link has expired or was revoked
  const untilMs = readLinkRoot(root, await client.getBlock(root))?.untilMs
  const expiry = untilMs === undefined ? 'This link expires.' : validUntil(untilMs)
  return {
    source: treeSource(client, root),
    title,
    hrefOf: (path) => linkText({ ...link, path: [title, ...path] }),
    footer: `Your browser decrypts these files; the server does not receive the key. ${expiry}`
  }
}

async function openPlain(): Promise<Shared> {
  const base = location.pathname.replace(/\/$/, '')
  type Link = { name: string; title?: string; untilMs: number }
  const {
    name,
    title = 'Shared files',
    untilMs
  } = await jsonOf<Link>(await fetch(`${base}?view=entries&limit=1`))
  return {
    source: linkSource(base),
    title: name || title,
    hrefOf: (path) => ['#', ...path.map(encodeURIComponent)].join('/') + (path.length === 0 ? '/' : ''),
    footer: `${validUntil(untilMs)} Files that you download stay yours.`
  }
}

function Page() {
  const [key, ...segments] = hash.value.split('/')
  const { value: shared, error } = useLoaded(isEncrypted ? openEncrypted : openPlain, [isEncrypted && key])
  const path = decodePath(segments.slice(isEncrypted ? 1 : 0).filter(Boolean))
  if (error !== undefined) {
    return (
      <main class="card gate">
        <img src={LOGO} width={40} height={40} alt="" />
        <h1>This link cannot be opened</h1>
        <p class="soft">{reasonOf(error)}</p>
      </main>
    )
  }
  return (
    <>
      <header class="top">
        <span class="brand">
          <img src={LOGO} width={26} height={26} alt="" />
          Cairn
        </span>
        <span class="soft">Shared with you</span>
      </header>
      <main class="alone">
        {shared === undefined ? <Loading /> : <Browser key={path.join('/')} {...shared} path={path} />}
        <p class="soft small">{shared?.footer}</p>
      </main>
      <Overlays />
    </>
  )
}

function reasonOf({ code, message }: Error & { code?: string }): string {
  if (code === 'BAD_REQUEST' || code === 'WRONG_SECRET') return 'The link is incomplete. Copy all of it.'
  const reason = code === 'NO_PROVIDER' ? 'it was revoked, or its files cannot be read now' : message
  return `${sentence(reason)} Ask the sender for a new link.`
}

const container = document.getElementById('page') as HTMLElement
container.replaceChildren() // removes the note for old browsers
render(<Page />, container)
addEventListener('hashchange', () => {
  hash.value = location.hash
  scrollTo(0, 0)
})
