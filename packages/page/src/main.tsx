/** Root view of the web UI: health verdict, files, nodes and activity. */

import { render } from 'preact'
import { isAdmin, route } from './state/browse.ts'
import { startSession } from './state/session.ts'
import { connectionError, isOwner, mayPut, node, signInError } from './state/state.ts'
import { ADMIN_HASH } from './text/route.ts'
import { clock } from './text/times.ts'
import { ActivityLog } from './views/activity.tsx'
import { Admin } from './views/admin.tsx'
import { Browse } from './views/browse.tsx'
import { Names } from './views/names.tsx'
import { Nodes } from './views/nodes.tsx'
import { SignIn, SignInPage } from './views/sign-in.tsx'
import { UploadOnlyPage } from './views/upload.tsx'
import { Verdict } from './views/verdict.tsx'

function Page() {
  const needsToken = connectionError.value?.needsToken === true
  return (
    <>
      <header class="top">
        <a href="#/" class="brand">
          <img src="/page/icon.svg" width={24} height={24} alt="" />
          Cairn
        </a>
        <span class="soft">{node.value?.name}</span>
        {isOwner.value && <a href={isAdmin.value ? '#/' : ADMIN_HASH}>{isAdmin.value ? 'Files' : 'Admin'}</a>}
        <SignIn />
      </header>
      <main>{!needsToken ? <Dashboard /> : mayPut.value ? <UploadOnlyPage /> : <SignInPage />}</main>
    </>
  )
}

function Dashboard() {
  const outage = connectionError.value
  const at = route.value
  return (
    <>
      {outage !== undefined && (
        <p class="trouble" role="alert">
          This node has not responded since {clock(outage.sinceMs)}, so the data below may be out of date.
          Retrying…
        </p>
      )}
      {signInError.value !== '' && (
        <p class="trouble" role="alert">
          {signInError.value}
        </p>
      )}
      <Verdict />
      <div class="columns">
        <div>
          {isAdmin.value ? <Admin /> : at === undefined ? <Names /> : <Browse at={at} />}
          <ActivityLog />
        </div>
        <Nodes />
      </div>
    </>
  )
}

const container = document.getElementById('page') as HTMLElement
container.replaceChildren() // removes the note for old browsers
render(<Page />, container)
startSession()
