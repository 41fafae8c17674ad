/** Root view of the web UI: the top bar, the navigation, and the section or content that the route names. */

import { Archive, Database, Folder, KeyRound, Server } from 'lucide'
import { h, render } from 'preact'
import { Icon } from './controls/icon.tsx'
import { Loading, Overlays } from './controls/layout.tsx'
import { Verdict, VerdictLink } from './network/verdict.tsx'
import { Access } from './sections/access.tsx'
import { Backups } from './sections/backups.tsx'
import { Browse, sectionAt } from './sections/browse.tsx'
import { Buckets } from './sections/buckets.tsx'
import { Files, UploadOnlyPage } from './sections/files.tsx'
import { Nodes } from './sections/nodes.tsx'
import { Restore } from './sections/restore.tsx'
import { SignIn, SignInPage } from './sections/sign-in.tsx'
import { namesError } from './state/names.ts'
import { startSession } from './state/session.ts'
import { client, connectionError, lockCount, mayPut, node, route, signInError, token } from './state/state.ts'
import { hashOf, hashOfSection, SECTIONS, type Section, type View } from './text/route.ts'
import { clock } from './text/times.ts'
import { sentence } from './text/verdict.ts'

const VIEWS = { Files, Buckets, Backups, Nodes, Access }
const ICONS = { Files: Folder, Buckets: Database, Backups: Archive, Nodes: Server, Access: KeyRound }

/** A lock discards the views, with whatever they have decrypted. */
function Root() {
  return (
    <>
      <Page key={lockCount.value} />
      <Overlays />
    </>
  )
}

function Page() {
  if (client.value === undefined) return null
  if (token.value !== undefined && connectionError.value?.needsToken !== true) return <Console />
  return (
    <>
      {mayPut.value && <TopBar hasVerdict={false} />}
      <main class="alone">
        <Trouble text={signInError.value} />
        {mayPut.value ? <UploadOnlyPage /> : <SignInPage />}
      </main>
    </>
  )
}

function TopBar({ hasVerdict }: { hasVerdict: boolean }) {
  return (
    <header class="top">
      <a href="#/" class="brand">
        <img src="/page/icon.svg" width={26} height={26} alt="" />
        Cairn
      </a>
      <span class="soft host">{node.value?.name}</span>
      {hasVerdict && <VerdictLink />}
      <SignIn />
    </header>
  )
}

function Trouble({ text }: { text: string | undefined }) {
  return text ? (
    <p class="trouble" role="alert">
      {sentence(text)}
    </p>
  ) : null
}

function sectionOf(at: View): Section | undefined {
  if (typeof at === 'string') return at === 'Front' ? undefined : at
  return at.at === 'restore' ? 'Backups' : sectionAt(at)
}

function Content({ at }: { at: View }) {
  if (at === 'Front') return <Loading />
  if (typeof at === 'string') return h(VIEWS[at], {})
  if (at.at === 'restore') return <Restore key={at.name} at={at} />
  return <Browse key={hashOf({ ...at, path: [] })} at={at} />
}

function Console() {
  const at = route.value
  const section = sectionOf(at)
  const hasBanner = at === 'Front' || at === 'Files' || at === 'Backups' || at === 'Nodes'
  const since = connectionError.value && clock(connectionError.value.sinceMs)
  const outage = since && `This page could not be updated since ${since}, so it may be out of date. Retrying.`
  return (
    <div class="console">
      <TopBar hasVerdict={!hasBanner} />
      <nav class="sections" aria-label="Sections">
        {SECTIONS.map((one) => (
          <a key={one} href={hashOfSection(one)} aria-current={one === section ? 'page' : undefined}>
            <Icon of={ICONS[one]} />
            {one}
          </a>
        ))}
      </nav>
      <main>
        <Trouble text={outage ?? namesError.value} />
        <Trouble text={signInError.value} />
        {hasBanner && <Verdict />}
        <Content at={at} />
      </main>
    </div>
  )
}

const container = document.getElementById('page') as HTMLElement
container.replaceChildren() // removes the note for old browsers
render(<Root />, container)
addEventListener('hashchange', () => scrollTo(0, 0))
startSession()
