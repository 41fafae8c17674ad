/** Table of names and pins, with size, replica count and age. */

import { sized } from '@cairn/core'
import { copiesOf, type Named, names } from '../state/names.ts'
import { mayPut, status } from '../state/state.ts'
import { decryptedNames } from '../state/unlock.ts'
import { printable } from '../text/printable.ts'
import { hashOf, type Route } from '../text/route.ts'
import { ago } from '../text/times.ts'
import { ownFiles } from '../text/versions.ts'
import { Unlock } from './encrypted.tsx'
import { AddButtons, DropZone, Puts } from './upload.tsx'

export function Names() {
  const all = names.value && ownFiles(names.value)
  return (
    <section class="panel names" aria-labelledby="names">
      <header>
        <h2 id="names">Files</h2>
        <AddButtons />
      </header>
      <DropZone>
        <Puts />
        {all === undefined ? (
          <p class="soft">Loading…</p>
        ) : all.length === 0 ? (
          <p class="soft">No files yet.</p>
        ) : (
          <table>
            <thead>
              <tr>
                <th scope="col">Name</th>
                <th scope="col" class="number">
                  Size
                </th>
                <th scope="col">Copies</th>
                <th scope="col" class="age">
                  Added
                </th>
              </tr>
            </thead>
            <tbody>
              {all.map((named) => (
                <Row key={named.key} named={named} />
              ))}
            </tbody>
          </table>
        )}
        {all?.some(({ name, root }) => name === 'Encrypted' && !decryptedNames.value.has(`${root}`)) && (
          <Unlock text="Enter the recovery phrase to see what is encrypted." />
        )}
        {mayPut.value && <p class="soft small hint">Drop files or folders here to upload them.</p>}
      </DropZone>
    </section>
  )
}

function Row({ named }: { named: Named }) {
  const { name, bytes, putMs } = named
  return (
    <tr>
      <th scope="row">
        <a href={hashOf(placeOf(named))}>
          {printable((name === 'Encrypted' && decryptedNames.value.get(`${named.root}`)) || name)}
        </a>
      </th>
      <td class="number">{bytes === undefined ? '' : sized(bytes)}</td>
      <td>
        <Copies named={named} />
      </td>
      <td class="soft age">{putMs === undefined ? '' : ago(Date.now() - putMs)}</td>
    </tr>
  )
}

function placeOf({ ref, root, name }: Named): Route {
  if (ref === undefined) return { at: 'cid', id: `${root}`, title: name, path: [] }
  return { at: 'name', id: ref.owner, title: ref.name, path: [] }
}

/** Replica count of a name. It is queried only while the network is not healthy. */
function Copies({ named: { root, replicas } }: { named: Named }) {
  const isSafe = status.value?.verdict === 'healthy'
  const copies = isSafe ? replicas : copiesOf.value.get(root.toString())
  if (copies === undefined) return <span class="soft">…</span>
  return (
    <span class={`copies ${copies >= replicas ? '' : copies > 1 ? 'warn' : 'bad'}`}>
      {copies} of {replicas}
    </span>
  )
}
