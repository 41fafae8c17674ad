/** Table of names and pins, with size, replica count and age. */

import { DEDUP_KEY, sized } from '@cairn/core'
import { copiesOf, type NameEntry, names } from '../state/names.ts'
import { client, isOwner, mayPut, node, status } from '../state/state.ts'
import { plainName } from '../state/unlock.ts'
import { printable } from '../text/printable.ts'
import { hashOf, type Route } from '../text/route.ts'
import { ago } from '../text/times.ts'
import { visibleRows } from '../text/versions.ts'
import { useLoaded } from './action.tsx'
import { Unlock } from './encrypted.tsx'
import { Trash } from './trash.tsx'
import { AddButtons, DropZone, Uploads } from './upload.tsx'

/** Rows whose size is requested if their record lacks it. Each costs a quorum read, or a first count. */
const MEASURED_MAX = 50
/** How far a busy bucket's size may lag, ms. */
const MEASURE_MS = 60_000

export function Names() {
  const all =
    names.value &&
    visibleRows(names.value.map((named) => ({ named, ref: named.ref, name: plainName(named) })))
  return (
    <section class="panel names" aria-labelledby="names">
      <header>
        <h2 id="names">Files</h2>
        <AddButtons />
      </header>
      <DropZone>
        <Uploads />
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
              {all.map(({ named }, index) => (
                <Row key={named.key} named={named} isMeasured={index < MEASURED_MAX} />
              ))}
            </tbody>
          </table>
        )}
        {all?.some(({ name }) => name === 'Encrypted') && (
          <Unlock text="Enter the recovery phrase to see what is encrypted." />
        )}
        {mayPut.value && <p class="soft small hint">Drop files or folders here to upload them.</p>}
      </DropZone>
      <Trash />
    </section>
  )
}

function Row({ named, isMeasured }: { named: NameEntry; isMeasured: boolean }) {
  const { ref, putMs } = named
  const isBucket = ref !== undefined && ref.owner === node.value?.network.owner && DEDUP_KEY in ref.metadata
  const needsSize = isMeasured && isBucket && isOwner.value && named.bytes === undefined
  // The size stays empty without a quorum, or without the key of an encrypted bucket.
  const { value: usage } = useLoaded(
    async (signal) => (needsSize ? await client.value?.bucket(ref.name).usage({ signal }) : undefined),
    [needsSize, Math.floor((putMs ?? 0) / MEASURE_MS)]
  )
  const bytes = named.bytes ?? usage?.bytes
  return (
    <tr>
      <th scope="row">
        <a href={hashOf(routeOf(named))}>{printable(plainName(named))}</a>
      </th>
      <td class="number">{bytes === undefined ? '' : sized(bytes)}</td>
      <td>
        <Copies named={named} />
      </td>
      <td class="soft age">{putMs === undefined ? '' : ago(Date.now() - putMs)}</td>
    </tr>
  )
}

function routeOf({ ref, root, name }: NameEntry): Route {
  if (ref === undefined) return { at: 'cid', id: `${root}`, title: name, path: [] }
  return { at: 'name', id: ref.owner, title: ref.name, path: [] }
}

/** Replica count of a name. It is queried only while the network is not healthy. */
function Copies({ named: { root, replicas } }: { named: NameEntry }) {
  const isSafe = status.value?.verdict === 'healthy'
  const copies = isSafe ? replicas : copiesOf.value.get(root.toString())
  if (copies === undefined) return <span class="soft">…</span>
  return (
    <span class={`copies ${copies >= replicas ? '' : copies > 1 ? 'warn' : 'bad'}`}>
      {copies} of {replicas}
    </span>
  )
}
