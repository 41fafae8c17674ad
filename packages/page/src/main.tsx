/** Root view of the web UI: the top bar, the navigation, and the section or content that the route names. */

import { Archive, Database, Folder, KeyRound, Server } from 'lucide'
import { render } from 'preact'
import { Icon } from './controls/icon.tsx'
import { Overlays } from './controls/layout.tsx'
import { Verdict, VerdictLink } from './network/verdict.tsx'
import { Access } from './sections/access.tsx'
import { Backups } from './sections/backups.tsx'
import { Browse, sectionAt } from './sections/browse.tsx'
import { Buckets } from './sections/buckets.tsx'
import { Files, UploadOnlyPage } from './sections/files.tsx'
import { Nodes } from './sections/nodes.tsx'
import { SignIn, SignInPage } from './sections/sign-in.tsx'
import { namesError } from './state/names.ts'
import { startSession } from './state/session.ts'
import { client, connectionError, mayPut, node, route, signInError } from './state/state.ts'
import { hashOf, hashOfSection, SECTIONS } from './text/route.ts'
import { clock } from './text/times.ts'
import { sentence } from './text/verdict.ts'

const VIEWS = { Files, Buckets, Backups, Nodes, Access }
const ICONS = { Files: Folder, Buckets: Database, Backups: Archive, Nodes: Server, Access: KeyRound }

function Page() {
  if (client.value === undefined) return null
  if (connectionError.value?.needsToken !== true) return <Console />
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

function Console() {
  const at = route.value
  const section = typeof at === 'string' ? at : sectionAt(at)
  const View = VIEWS[section]
  const hasBanner = at === 'Files' || at === 'Nodes'
  const since = connectionError.value && clock(connectionError.value.sinceMs)
  const outage = since && `This node has not responded since ${since}, so this may be out of date. Retrying.`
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
        {typeof at === 'string' ? <View /> : <Browse key={hashOf({ ...at, path: [] })} at={at} />}
      </main>
    </div>
  )
}

const container = document.getElementById('page') as HTMLElement
container.replaceChildren() // removes the note for old browsers
render(
  <>
    <Page />
    <Overlays />
  </>,
  container
)
addEventListener('hashchange', () => scrollTo(0, 0))
startSession()
